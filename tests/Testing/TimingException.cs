namespace Coordination.Testing;

/// <summary>Something took too long, and the speed of the machine can be the only cause. No other exception repeats a test: see
/// <see cref="Timing"/>.</summary>
public sealed class TimingException(string message) : Exception(message);
