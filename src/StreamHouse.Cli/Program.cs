using System.Diagnostics;
using System.Runtime.InteropServices;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;

// Never disposed: a signal can arrive while the process ends.
CancellationTokenSource interrupted = new();
bool isTerminated = false;
long firstSignal = 0;

// The first signal cancels the command cleanly. A later one ends the process at once. Some programs, such as timeout, send the first one twice.
void Interrupt(PosixSignalContext signal)
{
    if (interrupted.IsCancellationRequested)
    {
        signal.Cancel = Stopwatch.GetElapsedTime(firstSignal) < TimeSpan.FromSeconds(1);
    }
    else
    {
        signal.Cancel = true;
        isTerminated = signal.Signal == PosixSignal.SIGTERM;
        firstSignal = Stopwatch.GetTimestamp();
        interrupted.Cancel();
    }
}

using PosixSignalRegistration interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using PosixSignalRegistration terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
int exitCode = await Streamctl.RunAsync(args, Terminal.OfProcess(), interrupted.Token);
return exitCode == ExitCode.Interrupted && isTerminated ? ExitCode.Terminated : exitCode;
