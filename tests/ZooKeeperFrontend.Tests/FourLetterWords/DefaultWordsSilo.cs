namespace Coordination.ZooKeeperFrontend.Tests.FourLetterWords;

/// <summary>A silo with the default four-letter words.</summary>
public sealed class DefaultWordsSilo() : RunningSilo(new SiloOptions { TickTime = TimeSpan.FromSeconds(2) });
