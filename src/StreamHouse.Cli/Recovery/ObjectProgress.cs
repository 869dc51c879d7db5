using StreamHouse.Cli.Shell;
using StreamHouse.Storage.Backups;

namespace StreamHouse.Cli.Recovery;

/// <summary>Shows how far a copy has come: every second on a terminal, otherwise every five seconds, and at its end.</summary>
internal sealed class ObjectProgress(Terminal terminal)
{
    private long _shownAt = terminal.Clock.GetTimestamp();

    public static string Describe(ObjectCount count) => $"{Plural.Of(count.Objects, "object")} ({ByteText.Format(count.Bytes)})";

    public void Report(ObjectCount done, ObjectCount total)
    {
        if (done == total || terminal.Clock.GetElapsedTime(_shownAt).TotalSeconds >= (terminal.IsErrorInteractive ? 1 : 5))
        {
            _shownAt = terminal.Clock.GetTimestamp();
            terminal.Error.WriteLine($"{100 * done.Bytes / Math.Max(1, total.Bytes),3} % of {Describe(total)}");
        }
    }
}
