using System.Diagnostics;
using Etcdserverpb;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace StreamHouse.Raft.Benchmarks.Clusters;

/// <summary>Debian's etcd. Its writers are gRPC clients in this process, whose processor time is not counted.</summary>
/// <param name="electsFast">Whether the election time-out is 40 to 80 ms instead of etcd's default.</param>
internal sealed class EtcdCluster(bool electsFast) : Cluster
{
    private readonly GrpcChannel?[] _channels = new GrpcChannel?[3];

    public override Task<long> LoadAsync(int leader, int milliseconds) => Load.RunAsync(writer => PutAsync(leader, writer), milliseconds);

    public override async Task<long> TermAsync(int node) => (long)(await StatusAsync(node))!.RaftTerm;

    public override void Dispose()
    {
        Array.ForEach(_channels, c => c?.Dispose());
        base.Dispose();
    }

    protected override Process Start(int node)
    {
        string[] timing = electsFast ? ["--heartbeat-interval=8", "--election-timeout=40"] : [];
        return Process.Start("etcd",
        [
            $"--name=n{node}", $"--data-dir={Folder}/{node}", "--logger=zap", $"--log-outputs={Folder}/{node}.log", "--log-level=error", "--pre-vote",
            $"--listen-peer-urls={Url(node)}", $"--initial-advertise-peer-urls={Url(node)}", $"--listen-client-urls={Url(3 + node)}",
            $"--advertise-client-urls={Url(3 + node)}", $"--initial-cluster=n0={Url(0)},n1={Url(1)},n2={Url(2)}", .. timing,
        ]);
    }

    protected override async Task WaitForStartAsync(int node)
    {
        do
        {
            await Task.Delay(20);
            _channels[node]?.Dispose();
            _channels[node] = GrpcChannel.ForAddress(Url(3 + node));
        }
        while (await StatusAsync(node) is not { Leader: > 0 });
    }

    protected override async Task<bool> WriteIfLeaderAsync(int node) =>
        await StatusAsync(node) is { } status && status.Leader == status.Header.MemberId && await PutAsync(node, 0);

    private async Task<StatusResponse?> StatusAsync(int node)
    {
        try
        {
            return await new Maintenance.MaintenanceClient(_channels[node]).StatusAsync(new(), deadline: DateTime.UtcNow.AddMinutes(1));
        }
        catch (RpcException)
        {
            return null;
        }
    }

    private async ValueTask<bool> PutAsync(int node, int writer)
    {
        try
        {
            PutRequest request =
                new() { Key = ByteString.CopyFrom(BitConverter.GetBytes(writer)), Value = ByteString.CopyFrom(Load.Proposal.Span[4..]) };
            await new KV.KVClient(_channels[node]).PutAsync(request);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    private string Url(int port) => $"http://127.0.0.1:{Ports[port]}";
}
