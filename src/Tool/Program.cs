using Coordination.Tool;
using Coordination.Tool.Output;

if (OperatingSystem.IsWindows())
    WindowsConsole.UseUtf8();
return await ToolProgram.RunAsync(args);
