// Most tests wait, for sessions to expire or processes to start, so more of them run in parallel than there are processors.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
