using Coordination.Migration.Checking;
using Coordination.Migration.Files;

namespace Coordination.Hosting.Options.Images;

/// <summary>A setting of ZooKeeper, with its name in a zoo.cfg.</summary>
/// <param name="Name">The name.</param>
/// <param name="Value">The value.</param>
/// <param name="Source">The variable or the script that sets it; null for a default of the image.</param>
internal sealed record ImageSetting(string Name, string Value, string? Source);

/// <summary>The configuration that the start script of a ZooKeeper image makes of a container's variables.</summary>
/// <remarks>The variables can be meant for another image, so a mistake is only noted in <see cref="Errors"/>.</remarks>
internal sealed class ImageSettings(string image, Container container)
{
    private readonly Dictionary<string, ImageSetting> _lines = [];

    /// <summary>The image, for messages.</summary>
    public string Image => image;

    /// <summary>The lines of the zoo.cfg that the image writes.</summary>
    public IEnumerable<ImageSetting> Lines => _lines.Values;

    /// <summary>The settings on the command line of the JVM, which also apply with a mounted zoo.cfg.</summary>
    public required IReadOnlyList<ImageSetting> Flags { get; init; }

    /// <summary>The path at which a zoo.cfg takes the place of <see cref="Lines"/>; null if the image overwrites it.</summary>
    public string? ConfigFile { get; set; }

    public bool HasConfigFile => File.Exists(ConfigFile);

    /// <summary>The variables of the image that are set, without those of <see cref="Flags"/>.</summary>
    public List<string> Variables { get; } = [];

    public List<string> Errors { get; } = [];

    /// <summary>What differs from the image if <see cref="Lines"/> apply.</summary>
    public List<Finding> Findings { get; } = [];

    public string? ServerId { get; set; }

    /// <summary>Whether the image writes <c>myid</c> at each start. The others write a missing one, by default with 1.</summary>
    public bool OverwritesId { get; init; }

    /// <summary>The SASL users as lines <c>user:password</c>; null if the image writes no JAAS file.</summary>
    public ImageSetting? Users { get; set; }

    /// <summary>Whether a variable <c>NAME_FILE</c> names a file with the value of <c>NAME</c>.</summary>
    public bool ReadsFiles { get; init; }

    /// <summary>The <c>dataDir</c>, and the <c>dataLogDir</c> if there is one.</summary>
    public string[] Folders
    {
        get
        {
            try
            {
                if (HasConfigFile && ZooCfg.Read(ConfigFile!) is { DataDir: { } dataDir } file)
                    return [dataDir, file.DataLogDir ?? dataDir];
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // The error is reported if the file is used.
            }
            return [_lines["dataDir"].Value, (_lines.GetValueOrDefault("dataLogDir") ?? _lines["dataDir"]).Value];
        }
    }

    /// <summary>Returns the value of a variable, and notes that it is set. Null if it is missing or empty.</summary>
    public string? Read(string variable)
    {
        if (ReadsFiles && container[$"{variable}_FILE"] is { } path)
            return ReadFile($"{variable}_FILE", path);
        if (container[variable] is not null && !Variables.Contains(variable))
            Variables.Add(variable);
        return container[variable];
    }

    /// <summary>Writes a line with the value of a variable, or else with a default.</summary>
    public void Map(string name, string variable, string? otherwise = null)
    {
        if (Read(variable) is { } value)
            Write($"{name}={value}", variable);
        else if (otherwise is not null)
            _lines[name] = new ImageSetting(name, otherwise, null);
    }

    /// <summary>Appends lines, which ZooKeeper reads as Java properties.</summary>
    public void Write(string text, string? variable)
    {
        foreach (var (name, value) in PropertiesFile.Parse(text))
            _lines[name] = new ImageSetting(name, value, variable);
    }

    public void SetFolder(string name, string usual) => _lines[name] = new ImageSetting(name, container.PathOf(usual), null);

    private string? ReadFile(string variable, string path)
    {
        if (!Variables.Contains(variable))
            Variables.Add(variable);
        try
        {
            return TextFile.Read(path).Trim() is { Length: > 0 } value ? value : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            Errors.Add($"cannot read the file of {variable}: {e.Message}");
            return null;
        }
    }
}
