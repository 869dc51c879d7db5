using System.Collections.Immutable;
using System.Text;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>A running host with its groups. The first group has the id 1.</summary>
internal sealed record TestNode(NodeId Id, RaftHost Host, WatchedLog Log, RaftGroup[] Groups, Journal[] Journals)
{
    public RaftGroup Group => Groups[0];

    public ImmutableList<string> Commands => Journals[0].Commands;
}

/// <summary>A state machine that keeps its commands, and returns their number.</summary>
internal sealed class Journal : IStateMachine
{
    public ImmutableList<string> Commands { get; private set; } = [];

    public int Restores { get; private set; }

    public bool Fails { get; set; }

    public object Apply(long index, ReadOnlyMemory<byte> command) =>
        Fails ? throw new FormatException("The state machine is broken.") : (Commands = Commands.Add(Encoding.UTF8.GetString(command.Span))).Count;

    public ReadOnlyMemory<byte> TakeSnapshot() => Encoding.UTF8.GetBytes(string.Concat(Commands.Select(c => c + "\n")));

    public void Restore(ReadOnlyMemory<byte> snapshot) =>
        (Commands, Restores) = ([.. Encoding.UTF8.GetString(snapshot.Span).Split('\n')[..^1]], Restores + 1);
}

/// <summary>A file log that counts its writes, and can hang or fail.</summary>
internal sealed class WatchedLog(FileLog log) : IRaftLog
{
    private volatile TaskCompletionSource? _hang;

    public int Writes { get; private set; }

    public int GroupsInOneWriteMax { get; private set; }

    public bool IsHanging { get; private set; }

    public bool Fails { get; set; }

    public void Hang() => _hang = new();

    public void Resume() => Interlocked.Exchange(ref _hang, null)?.SetResult();

    public IReadOnlyCollection<StoredGroup> Recover() => log.Recover();

    public void Write(ReadOnlySpan<LogRecord> records)
    {
        if (_hang is { } hang)
        {
            IsHanging = true;
            hang.Task.Wait();
        }
        log.Write(Fails ? throw new IOException("The disk is broken.") : records);
        (Writes, GroupsInOneWriteMax) = (Writes + 1, Math.Max(GroupsInOneWriteMax, records.ToArray().DistinctBy(r => r.Group).Count()));
    }

    public void Dispose() => log.Dispose();
}
