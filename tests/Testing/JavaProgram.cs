using System.Diagnostics;

namespace Coordination.Testing;

/// <summary>A Java program that uses ZooKeeper's client or Curator from Debian's packages.</summary>
public static class JavaProgram
{
    private static readonly string[] s_jars =
    [
        "zookeeper", "zookeeper-jute", "curator-client", "curator-framework", "curator-recipes", "guava", "slf4j-api",
        "slf4j-simple", "commons-cli", "jackson-core", "jackson-databind", "jackson-annotations", "netty-handler", "netty-transport",
        "netty-common", "netty-buffer", "netty-codec", "netty-resolver", "netty-transport-native-epoll",
        "netty-transport-native-unix-common",
    ];

    /// <exception cref="MissingProgramException">A library is not installed.</exception>
    private static string ClassPath => string.Join(Path.PathSeparator, NewerJars.Concat(DebianJars));

    // They come first, and so replace the classes of Debian's versions.
    private static string[] NewerJars =>
        Environment.GetEnvironmentVariable("COORDINATION_NEWER_JARS") is { Length: > 0 } folder ? Directory.GetFiles(folder) : [];

    private static IEnumerable<string> DebianJars => s_jars.Select(static name => $"/usr/share/java/{name}.jar")
        .Select(static jar => File.Exists(jar) ? jar : throw new MissingProgramException(jar, "libcurator-recipes-java"));

    /// <summary>Compiles the sources in a folder.</summary>
    /// <returns>The folder of the classes, which exists until the process ends.</returns>
    public static async Task<string> CompileAsync(string folder)
    {
        var classes = new TemporaryDirectory();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => classes.Dispose();
        string[] arguments =
        [
            "-J-XX:TieredStopAtLevel=1", "-Xlint:all,-path,-deprecation", "-Werror", "-cp", ClassPath, "-d", classes.Path,
            .. Directory.EnumerateFiles(folder, "*.java", SearchOption.AllDirectories),
        ];
        await ClientProgram.RunAsync(new ProcessStartInfo("javac", arguments), "default-jdk-headless", TimeSpan.FromMinutes(5));
        return classes.Path;
    }

    /// <summary>Creates the start info, with the settings that let a program start fastest.</summary>
    /// <param name="main">A source file, or the name of a class.</param>
    /// <param name="arguments">Its arguments.</param>
    /// <param name="classes">The folder of the class.</param>
    public static ProcessStartInfo StartInfo(string main, IEnumerable<string> arguments, string classes = ".") => new(
        "java",
        [
            "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx256m", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
            "-cp", $"{classes}{Path.PathSeparator}{ClassPath}", main, .. arguments,
        ]);
}
