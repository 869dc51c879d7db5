using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>The streams, environment and clock of a command. Tests replace them.</summary>
internal sealed class Terminal
{
    /// <summary>Standard input.</summary>
    public required Stream Input { get; init; }

    /// <summary>Standard output, for results. A write throws <see cref="OutputClosedException"/> if the reader has closed it.</summary>
    public required Stream Output { get; set; }

    /// <summary>Whether the reader of <see cref="Output"/> is gone. Commands ask before they print records that then count as read.</summary>
    public Func<bool> IsOutputClosed { get; init; } = static () => false;

    /// <summary>Standard error, for messages and progress.</summary>
    public required TextWriter Error { get; init => (field, OwnText) = (new MessageWriter(value), value); }

    /// <summary>Standard error without escapes, for help and for lines that overwrite themselves.</summary>
    public TextWriter OwnText { get; private init; } = TextWriter.Null;

    /// <summary>The lines of standard input, for answers and passwords.</summary>
    public LineReader Answers => field ??= new LineReader(Input, lineBytesMax: 64 << 10);

    /// <summary>The input comes from a terminal.</summary>
    public bool IsInputInteractive { get; init; }

    /// <summary>Results go to a terminal, so the screen can be redrawn.</summary>
    public bool IsOutputInteractive { get; init; }

    /// <summary>Messages go to a terminal, so a line can be overwritten.</summary>
    public bool IsErrorInteractive { get; init; }

    /// <summary>Returns the value of an environment variable.</summary>
    public Func<string, string?> Environment { get; init; } = _ => null;

    /// <summary>Shows a prompt, and reads a line without showing it. Null if the input is not a terminal.</summary>
    public Func<string, string>? AskForSecret { get; init; }

    /// <summary>The clock.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>Replaces the default time limits of calls and side questions. Tests set it, because their machine may stall.</summary>
    public TimeSpan? CallTimeout { get; init; }

    /// <summary>Returns the terminal of this process.</summary>
    public static Terminal OfProcess() => new()
    {
        Input = Console.OpenStandardInput(),
        Output = new GuardedOutput(Console.OpenStandardOutput()),
        IsOutputClosed = OutputPipe.IsClosed,
        Error = Console.Error,
        IsInputInteractive = !Console.IsInputRedirected,
        IsOutputInteractive = !Console.IsOutputRedirected,
        IsErrorInteractive = !Console.IsErrorRedirected,
        AskForSecret = Console.IsInputRedirected ? null : ReadHidden,
        Environment = System.Environment.GetEnvironmentVariable,
    };

    /// <summary>Creates a text writer for <see cref="Output"/>. Dispose it to flush.</summary>
    public StreamWriter OpenText() => new(Output, leaveOpen: true) { NewLine = "\n" };

    private static string ReadHidden(string prompt)
    {
        // Ctrl+C must be read as a key. As a signal, it would leave this thread waiting for the next one.
        Console.TreatControlCAsInput = true;
        Console.Error.Write(ForeignText.Printable(prompt));
        StringBuilder typed = new();
        char key;
        while ((key = Console.ReadKey(intercept: true).KeyChar) is not ('\r' or '\n' or '\x03' or '\x04'))
        {
            _ = key is '\b' or '\x7F' ? typed.Remove(Math.Max(0, typed.Length - 1), Math.Min(1, typed.Length)) : key == 0 ? typed : typed.Append(key);
        }
        Console.TreatControlCAsInput = false;
        Console.Error.WriteLine();
        return key is '\r' or '\n' ? typed.ToString() : throw new CommandException(ExitCode.Interrupted, "Cancelled.");
    }
}
