using System.Diagnostics;
using System.Net;
using StreamHouse.Raft.Tests.Histories;
using StreamHouse.Raft.Tests.Hosting;

namespace StreamHouse.Raft.Tests.Sample;

/// <summary>Runs the sample in three processes. Each connection between two of them passes a relay.</summary>
[Full]
public sealed class StoreFaultTests(ITestOutputHelper output) : IDisposable
{
    private static readonly int[] Nodes = [0, 1, 2];

    private readonly string _folder = Directory.CreateTempSubdirectory("raft-store-").FullName;
    private readonly IPEndPoint[] _raft = [.. Nodes.Select(_ => FreePorts.Take())];
    private readonly IPEndPoint[] _http = [.. Nodes.Select(_ => FreePorts.Take())];
    private readonly Dictionary<(int From, int To), TcpProxy> _relays = [];
    private readonly Dictionary<int, StoreProcess> _processes = [];

    private enum Fault
    {
        Kill,
        Pause,
        Cut,
        CutOutgoing,
        CutOnePair,
        KillAll,
    }

    public void Dispose()
    {
        _processes.Values.ToList().ForEach(p => p.Dispose());
        _relays.Values.ToList().ForEach(r => r.Dispose());
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task History_is_linearizable_under_kills_pauses_and_cuts()
    {
        int rounds = Tier.IsLong ? 100 : 3;
        Array.ForEach(Nodes, Start);
        using StoreClients clients = new(_http);
        await UntilAllServeAsync(clients);
        Dictionary<Fault, int> counts = [];
        for (int round = 0; round < rounds; round++)
        {
            // The first rounds hit the leader with each kind of fault in turn.
            var fault = (Fault)(round < 6 ? round : Random.Shared.Next(16) is var draw and < 15 ? draw % 5 : 5);
            int victim = round < 6 || Random.Shared.Next(4) > 0 ? clients.LastWrite.Item2 : Random.Shared.Next(3);
            counts[fault] = counts.GetValueOrDefault(fault) + 1;
            Action heal = Inject(fault, victim);
            for (int write = 0; write < 8; write++)
            {
                await UntilWriteAsync(clients, $"a write succeeds in round {round}, with {fault} of node {victim + 1}");
            }
            heal();
            await UntilAllServeAsync(clients);
        }
        await clients.StopAsync();

        Linearizability.FindViolation(clients.History).ShouldBeNull();
        output.WriteLine($"{rounds} rounds: {string.Join(", ", counts.Select(c => $"{c.Value} {c.Key}"))}");
        output.WriteLine(string.Join(
            ", ", clients.History.CountBy(o => o.End == Operation.Unknown ? "unknown" : $"{o.Kind}").Select(c => $"{c.Value} {c.Key}")));
    }

    /// <summary>Returns what ends the fault.</summary>
    private Action Inject(Fault fault, int victim)
    {
        switch (fault)
        {
            case Fault.Kill:
                _processes[victim].Kill();
                return () => Start(victim);
            case Fault.KillAll:
                Array.ForEach(Nodes, n => _processes[n].Kill());
                Array.ForEach([.. Nodes.Except([victim])], Start);
                return () => Start(victim);
            case Fault.Pause:
                _processes[victim].Pause();
                return _processes[victim].Resume;
            default:
                List<TcpProxy> cut = [.. _relays
                    .Where(r => IsCut(r.Key.From, r.Key.To) || (fault != Fault.CutOutgoing && IsCut(r.Key.To, r.Key.From))).Select(r => r.Value)];
                cut.ForEach(r => r.Hold());
                return () => cut.ForEach(r => r.Heal(resets: Random.Shared.Next(2) == 0));
        }

        bool IsCut(int from, int to) => from == victim && (fault != Fault.CutOnePair || to == (victim + 1) % 3);
    }

    private void Start(int node)
    {
        _processes.GetValueOrDefault(node)?.Dispose();
        IEnumerable<IPEndPoint> routes =
            Nodes.Select(to => to == node ? _raft[to] : (_relays.GetValueOrDefault((node, to)) ?? (_relays[(node, to)] = new(_raft[to]))).Address);
        _processes[node] = new(new(StoreProcess.Program, StoreProcess.Arguments(node + 1, $"{_folder}/{node}", routes, _http)));
    }

    private static Task UntilWriteAsync(StoreClients clients, string what)
    {
        long now = Stopwatch.GetTimestamp();
        return Eventually.TrueAsync(() => clients.LastWrite.Item1 > now, what);
    }

    private async Task UntilAllServeAsync(StoreClients clients)
    {
        long now = Stopwatch.GetTimestamp();
        await Eventually.TrueAsync(
            () => Nodes.All(n => _processes[n].HasExited ? throw new InvalidOperationException(_processes[n].Output) : clients.HasReadSince(n, now)),
            "every node serves reads");
        await UntilWriteAsync(clients, "a write succeeds without a fault");
    }
}
