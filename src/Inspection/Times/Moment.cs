namespace Coordination.Inspection.Times;

/// <summary>A moment that a user has named: either a zxid or a time.</summary>
internal readonly record struct Moment(long? Zxid = null, DateTimeOffset? Time = null);
