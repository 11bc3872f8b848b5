using Coordination.Server.Background;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.Hosting.Options;

/// <summary>Replaces the SASL users, or those of a console, when their file changes. While the file is invalid or missing, the last
/// valid users remain, also across a restart of the silo within its process.</summary>
/// <remarks>It compares the text, because the time and length of a symbolic link stay the same when Kubernetes updates a Secret,
/// and network file systems send no notifications.</remarks>
/// <param name="path">The file.</param>
/// <param name="firstText">The text from which the users were read.</param>
/// <param name="users">The users to update.</param>
internal sealed partial class UsersFileReloader(string path, string firstText, SaslUsers users)
{
    public const string TaskName = "reading of the users file";

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    private string _applied = firstText;
    private Reading _previous = new(firstText, null);

    /// <summary>Whether each user has one password, and the last user can be removed. No client depends on such users.</summary>
    public bool IsOfConsole { get; init; }

    /// <summary>Checks the file until the silo stops.</summary>
    public void Start(SiloTasks tasks) => tasks.Run(cancellationToken => RunAsync(
        tasks.Get<BackgroundTasks>().Get(IsOfConsole ? "reading of the console's users" : TaskName),
        tasks.Get<ILogger<UsersFileReloader>>(), tasks.Get<TimeProvider>(), cancellationToken));

    /// <summary>Checks the file until it is cancelled.</summary>
    public async Task RunAsync(BackgroundTask task, ILogger logger, TimeProvider time, CancellationToken cancellationToken)
    {
        while (true)
        {
            task.Progressed(_interval);
            Check(task, logger);
            await Task.Delay(_interval, time, cancellationToken);
        }
    }

    /// <summary>Reads the file. A result counts only if the previous check had the same one, because a file that is being written
    /// can be valid and still lack users.</summary>
    public void Check(BackgroundTask task, ILogger logger)
    {
        var reading = Read();
        bool isStable = reading == _previous;
        _previous = reading;
        if (!isStable || (reading.Text == _applied && task.Cause is null))
            return;
        if ((reading.Problem ?? TryApply(reading.Text!)) is not { } problem)
        {
            task.Succeeded();
            LogReloaded(logger, path, users.Passwords.Count, users.Passwords.Count(static user => user.Count() > 1));
            return;
        }
        string? reported = task.Cause;
        task.Failed(problem);
        if (task.Cause != reported)
            LogKeepingUsers(logger, path, problem);
    }

    private Reading Read()
    {
        try
        {
            return new(TextFile.Read(path), null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return new(null, e.Message);
        }
    }

    // Returns why the text is invalid, or null.
    private string? TryApply(string text)
    {
        try
        {
            var (passwords, jaas) = SaslUsersFile.Parse(text, allowsSecondPassword: !IsOfConsole);
            // The file of an ensemble can have only the logins between its servers.
            if (users.Passwords.Count > 0 && !IsOfConsole)
                SaslUsersFile.ExpectUsers(passwords, jaas);
            if (jaas is null && text != _applied && IsCutOff(text))
                return "the last line seems to be cut off: if it is complete, end it with a line break";
            users.Passwords = passwords;
            _applied = text;
            return null;
        }
        catch (FormatException e)
        {
            return e.Message;
        }
    }

    // A writer that stops within a line, as on a full disk, leaves a password that is shorter or empty. A missing line break alone
    // proves nothing, because many editors and Secrets have none.
    private bool IsCutOff(string text)
    {
        string lastLine = text[(text.AsSpan().LastIndexOfAny('\r', '\n') + 1)..];
        if (lastLine.Length == 0)
            return false;
        string[] appliedLines = _applied.Split('\r', '\n');
        bool isShortened = appliedLines.Any(line => line.StartsWith(lastLine, StringComparison.Ordinal));
        return !appliedLines.Contains(lastLine) && (isShortened || lastLine.Split(':', 2) is [_, ""]);
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Reloaded the users file {Path}. Users: {Users}; with two passwords: {UsersWithTwoPasswords}")]
    private static partial void LogReloaded(ILogger logger, string path, int users, int usersWithTwoPasswords);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot reload the users file {Path}; keeping the previous users: {Reason}")]
    private static partial void LogKeepingUsers(ILogger logger, string path, string reason);

    private readonly record struct Reading(string? Text, string? Problem);
}
