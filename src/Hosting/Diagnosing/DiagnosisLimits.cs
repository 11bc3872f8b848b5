namespace Coordination.Hosting.Diagnosing;

/// <summary>From when on the diagnosis reports something. Zero disables a check.</summary>
/// <param name="SlowDisk">The average time of a flush.</param>
/// <param name="SlowLink">The shortest round trip to another server or to the database.</param>
/// <param name="Certificate">The time until a certificate expires.</param>
internal sealed record DiagnosisLimits(TimeSpan SlowDisk, TimeSpan SlowLink, TimeSpan Certificate);
