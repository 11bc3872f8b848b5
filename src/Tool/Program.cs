using Coordination.Silo;
using Coordination.Tool;
using Coordination.Tool.Output;

if (OperatingSystem.IsWindows())
    WindowsConsole.UseUtf8();
HomeFolder.EnsureKnown();
return await ToolProgram.RunAsync(args);
