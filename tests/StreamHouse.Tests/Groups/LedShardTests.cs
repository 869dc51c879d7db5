using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Groups;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Files;

namespace StreamHouse.Tests.Groups;

/// <summary>Requests that arrive while a process loads the groups of a shard.</summary>
public sealed class LedShardTests : IAsyncDisposable
{
    private readonly GroupRig _rig = new();
    private readonly TaskCompletionSource _read = new();
    private readonly List<int> _ran = [];
    private LedShard? _shard;

    public async ValueTask DisposeAsync()
    {
        await _shard!.StopAsync(BrokerErrorCode.ShuttingDown);
        await _rig.DisposeAsync();
    }

    [Fact]
    public async Task They_wait_and_run_in_the_order_of_their_arrival()
    {
        LedShard shard = Load();
        Task<int>? later = null;
        Task<int>[] requests =
        [
            RunAsync(shard, 1, () => later = RunAsync(shard, 4)),
            RunAsync(shard, 2),
            RunAsync(shard, 3),
        ];
        (shard.IsLoaded, _ran.Count).ShouldBe((false, 0));
        _read.SetResult();

        (await Task.WhenAll(requests).Soon()).ShouldBe([1, 2, 3]);
        (await later!.Soon()).ShouldBe(4);
        _ran.ShouldBe([1, 2, 3, 4]);
        shard.IsLoaded.ShouldBeTrue();
        (await RunAsync(shard, 5).Soon()).ShouldBe(5);
    }

    [Fact]
    public async Task They_are_refused_if_the_load_fails()
    {
        LedShard shard = Load();
        Task<int> waiting = RunAsync(shard, 1);
        _read.SetException(new MetadataUnavailableException("away"));

        (await waiting.Soon()).ShouldBe(-1);
        (await RunAsync(shard, 2).Soon()).ShouldBe(-1);

        _rig.Store.BeforeList = null;
        _rig.Clock.Advance(TimeSpan.FromSeconds(1));
        (await RunAsync(shard, 3).Soon()).ShouldBe(3);
        _ran.ShouldBe([3]);
    }

    [Fact]
    public async Task They_are_refused_if_the_process_loses_the_shard()
    {
        LedShard shard = Load();
        Task<int> waiting = RunAsync(shard, 1);
        Task stopped = shard.StopAsync(BrokerErrorCode.NotLeader);
        _read.SetCanceled();

        (await waiting.Soon()).ShouldBe(-1);
        await stopped.WaitAsync(Eventually.Limit);
    }

    private LedShard Load()
    {
        _rig.Store.BeforeList = () => _read.Task;
        GroupCoordinator coordinator = new(
            new GroupStore(_rig.Store, lease: null), new GroupSpace(new GroupOptions()), _rig.Topics, _rig.Clock, new SystemRandomSource(),
            _rig.Metrics, NullLogger<GroupCoordinator>.Instance);
        return _shard = new LedShard(null!, coordinator, new BackgroundLoops(_rig.Metrics.BackgroundLoopFailed, _rig.Clock, NullLogger.Instance));
    }

    private Task<int> RunAsync(LedShard shard, int number, Action? meanwhile = null) => shard.RunAsync(
        _ =>
        {
            _ran.Add(number);
            meanwhile?.Invoke();
            return Task.FromResult(number);
        },
        () => -1);
}
