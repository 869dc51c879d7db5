using Google.Protobuf;
using Google.Protobuf.Collections;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Routing;

/// <summary>A consumer group or a transactional id. One server coordinates it.</summary>
internal sealed record Coordinated(string Name, bool IsTransaction = false);

/// <summary>Routes the requests for groups and transactions: each goes to its coordinator, and a list needs all coordinators.</summary>
internal static class CoordinatorRequests
{
    private const string GrpcListener = "grpc";

    /// <summary>Returns the group or transactional id whose coordinator serves a request. Null if the request needs no coordinator.</summary>
    public static Coordinated? SubjectOf(IMessage request) => request switch
    {
        JoinGroupRequest join => new(join.Group),
        SyncGroupRequest sync => new(sync.Group),
        GroupHeartbeatRequest heartbeat => new(heartbeat.Group),
        LeaveGroupRequest leave => new(leave.Group),
        CommitOffsetsRequest commit => new(commit.Group),
        DescribeGroupRequest describe => new(describe.Group),
        DeleteGroupRequest delete => new(delete.Group),
        DeleteOffsetsRequest delete => new(delete.Group),
        ListMembersRequest members => new(members.Group),
        GetGroupLagRequest lag => new(lag.Group),
        PreviewResetRequest preview => new(preview.Group),
        ApplyResetRequest reset => new(reset.Group),
        CommitGroupOffsetsRequest commit => new(commit.Group),
        FetchGroupOffsetsRequest fetch => new(fetch.Group),
        CommitTransactionOffsetsRequest commit => new(commit.Group),
        InitTransactionsRequest init => new(init.TransactionalId, IsTransaction: true),
        EndTransactionRequest end => new(end.TransactionalId, IsTransaction: true),
        DescribeTransactionRequest describe => new(describe.TransactionalId, IsTransaction: true),
        AbortTransactionRequest abort => new(abort.TransactionalId, IsTransaction: true),
        _ => null,
    };

    /// <summary>If a response lists groups or transactions, adds those that other servers coordinate.</summary>
    /// <param name="response">The first server's response.</param>
    /// <param name="describe">Asks for the servers of the cluster.</param>
    /// <param name="ask">Sends the same request to the server with the given address.</param>
    public static Task CompleteAsync(IMessage response, Func<Task<DescribeClusterResponse>> describe, Func<string, Task<IMessage>> ask) =>
        response switch
        {
            ListConsumerGroupsResponse { IsComplete: false } list => CompleteAsync(
                list.Groups, static g => g.Group_, describe, async server => ((ListConsumerGroupsResponse)await ask(server).OffContext()).Groups),
            SearchGroupsResponse { IsComplete: false } list => CompleteAsync(
                list.Groups, static g => g.Group, describe, async server => ((SearchGroupsResponse)await ask(server).OffContext()).Groups),
            ListTransactionsResponse { IsComplete: false } list => CompleteAsync(
                list.Transactions, static t => t.TransactionalId, describe,
                async server => ((ListTransactionsResponse)await ask(server).OffContext()).Transactions),
            _ => Task.CompletedTask,
        };

    private static async Task CompleteAsync<T>(
        RepeatedField<T> list, Func<T, string> nameOf, Func<Task<DescribeClusterResponse>> describe, Func<string, Task<RepeatedField<T>>> ask)
    {
        DescribeClusterResponse cluster = await describe().OffContext();
        List<Agent> servers = [.. cluster.Agents.Where(a => a.State is Rpc.V1.AgentState.Running or Rpc.V1.AgentState.Draining)];
        if (servers.Count < 2)
        {
            return;
        }
        RepeatedField<T>[] lists = await Task.WhenAll(servers.Select(s => ask(s.Addresses[GrpcListener]))).OffContext();
        List<T> all = [.. list.Concat(lists.SelectMany(l => l)).DistinctBy(nameOf)];
        list.Clear();
        list.Add(all.OrderBy(nameOf, StringComparer.Ordinal));
    }
}
