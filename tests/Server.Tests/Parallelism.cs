// Many tests wait for timers of Orleans, so more of them run in parallel than there are processors.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
