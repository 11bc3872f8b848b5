using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>Starts database programs, which reject root, as another user if the tests run as root.</summary>
internal static class ServerUser
{
    public static ProcessStartInfo StartInfo(string path, IEnumerable<string> arguments)
    {
        bool isRoot = Environment.UserName == "root";
        var startInfo = new ProcessStartInfo(isRoot ? "setpriv" : path) { WorkingDirectory = "/" };
        if (isRoot)
        {
            // A change of the user would clear the signal that ends the program with the tests.
            foreach (string argument in (string[])["--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig=keep"])
                startInfo.ArgumentList.Add(argument);
            startInfo.ArgumentList.Add(path);
        }
        foreach (string argument in arguments)
            startInfo.ArgumentList.Add(argument);
        startInfo.Environment["LC_ALL"] = "C";
        return startInfo;
    }

    /// <summary>Allows that user to write to a directory.</summary>
    public static void Open(TemporaryDirectory directory)
    {
        if (OperatingSystem.IsWindows())
            throw new SkipException("the tests' PostgreSQL runs on Linux");
        File.SetUnixFileMode(directory.Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute);
    }
}
