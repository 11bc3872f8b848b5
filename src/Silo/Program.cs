using Coordination.Hosting.Modes;
using Coordination.Silo;

HomeFolder.EnsureKnown();
return await SiloProgram.RunAsync(args, SiloMode.Select);
