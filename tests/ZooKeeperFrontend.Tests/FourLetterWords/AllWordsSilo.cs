namespace Coordination.ZooKeeperFrontend.Tests.FourLetterWords;

/// <summary>A silo with all four-letter words enabled.</summary>
public sealed class AllWordsSilo() : RunningSilo(new SiloOptions
{
    TickTime = TimeSpan.FromSeconds(2),
    // Apache ZooKeeper, which can replace the silo, has no such option, and is configured with all words.
    Arguments = SiloExecutable.StandIn is null ? ["--four-letter-words", "*"] : [],
});
