// Most tests wait for the program or for servers, so more of them run in parallel than there are processors.
[assembly: Xunit.v3.Parallelization(MaxThreads = 4)]
