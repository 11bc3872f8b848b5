// Each test starts several silos, and some measure time. .ci/run starts several of these processes, each with other classes.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.None)]
