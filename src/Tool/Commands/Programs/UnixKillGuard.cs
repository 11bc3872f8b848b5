using System.IO.Pipes;
using System.Runtime.InteropServices;
using System.Text;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Programs;

/// <summary>A guard process that reads a pipe from this process, and kills the program when the pipe closes.</summary>
/// <remarks>The guard is a shell, so that it costs little, and survives a lack of memory and a kill by the tool's name. It has a
/// session of its own, so that it also survives a kill of the process group.</remarks>
internal sealed class UnixKillGuard : IKillGuard
{
    private const int InterruptedCall = 4;

    // The last line of the input is the id of the program, or empty after its end. The processes are stopped first, so that they
    // can start no further ones. One search can miss a process whose parent ends meanwhile, so two must find nothing new.
    // The guard of a nested tool is spared, because only it can find that tool's program. It ends by itself afterwards.
    private const string Script = """
        trap '' HUP INT QUIT TERM USR1 USR2
        exec >/dev/null 2>&1
        while read -r line; do program=$line; done

        list_marked() {
          grep -l "^Max file locks  *$1 " /proc/[0-9]*/limits | tr -c 0-9 ' '
        }
        list_parents() {
          if [ -d /proc/self ]; then grep -H ^PPid: /proc/[0-9]*/status | tr -c 0-9 ' '; else ps -A -o pid= -o ppid=; fi
        }
        is_stopped() {
          case "$stopped " in *" $1 "*) true ;; *) false ;; esac
        }
        stop() {
          is_stopped "$1" && return
          case " $guards " in *" $1 "*) return ;; esac
          kill -STOP "$1"
          stopped="$stopped $1" quiet=0
        }

        stopped= quiet=0 searches=0
        while [ $quiet -le 2 ] && [ $searches -lt 50 ]; do
          guards=$(list_marked "$GUARD_MARK")
          for id in $program $(list_marked "$MARK"); do stop "$id"; done
          set -- $(list_parents)
          while [ $# -ge 2 ]; do
            is_stopped "$2" && stop "$1"
            shift 2
          done
          quiet=$((quiet + 1)) searches=$((searches + 1))
        done
        kill -KILL $stopped
        """;

    private readonly AnonymousPipeServerStream _pipe = new(PipeDirection.Out);
    private readonly ProcessMark _mark = new();
    private readonly Lock _gate = new();
    private readonly int _guard;
    private bool _isDisposed;

    public UnixKillGuard()
    {
        string path = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(Environment.GetEnvironmentVariable("PATH") ?? "/bin"));
        // As a variable, the script does not fill the output of ps.
        string[] environment =
        [
            $"PATH=/usr/bin:/bin:{path}", $"MARK={_mark.Value}", $"GUARD_MARK={ProcessMark.OfGuards.Value}",
            $"GUARD={Script.ReplaceLineEndings("\n")}",
        ];
        int guard = 0;
        int error = ProcessMark.OfGuards.Apply(() => Spawner.StartDetached(
            Spawner.Shell, [Spawner.Shell, "-c", "eval \"$GUARD\""], environment, _pipe.ClientSafePipeHandle, out guard));
        _guard = guard;
        _pipe.DisposeLocalCopyOfClientHandle();
        // A container may have no shell, but all its processes end with its process 1.
        if (error != 0 && Environment.ProcessId != 1)
        {
            string cause = Marshal.GetPInvokeErrorMessage(error);
            Messages.Warning($"cannot start {Spawner.Shell}: {cause}. If the tool is killed, its program continues");
        }
    }

    public int Start(Func<int> start)
    {
        int program = _mark.Apply(start);
        TrySend($"{program}");
        return program;
    }

    /// <summary>Reports the end of the program, whose id another process can now get. Its descendants stay guarded.</summary>
    public void ProgramEnded() => TrySend("");

    public void Dispose()
    {
        // The id is still that of the guard only while the pipe has its reader.
        if (TrySend(""))
        {
            UnixSignals.Send(_guard, UnixSignals.Kill);
            while (WaitForChild(_guard, out _, 0) < 0 && Marshal.GetLastPInvokeError() == InterruptedCall)
                continue;
        }
        lock (_gate)
        {
            _isDisposed = true;
            _pipe.Dispose();
        }
    }

    private bool TrySend(string line)
    {
        lock (_gate)
        {
            try
            {
                if (!_isDisposed)
                    _pipe.Write(Encoding.ASCII.GetBytes($"{line}\n"));
                return !_isDisposed;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    [DllImport("libc", EntryPoint = "waitpid", SetLastError = true)]
    private static extern int WaitForChild(int process, out int status, int options);
}
