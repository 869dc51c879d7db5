using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Tests.Cluster;

public sealed class SettingsKeeperTests
{
    private readonly SlowStore _store = new();

    [Fact]
    public async Task Older_read_that_ends_last_does_not_undo_an_acknowledged_change()
    {
        SettingsKeeper keeper = new(_store, cluster: null, partitionsPerTopicMax: 100);
        TaskCompletionSource olderRead = new();
        _store.ReadsEnd = olderRead.Task;
        Task first = keeper.ChangeAsync([new("num.partitions", "2")], CancellationToken.None);
        _store.ReadsEnd = Task.CompletedTask;
        await keeper.ChangeAsync([new("num.partitions", "3")], CancellationToken.None);

        olderRead.SetResult();
        await first;

        keeper.Current.PartitionsDefault.ShouldBe(3);
    }

    [Fact]
    public async Task Stored_change_takes_effect_although_its_caller_has_left()
    {
        SettingsKeeper keeper = new(_store, cluster: null, partitionsPerTopicMax: 100);

        await keeper.ChangeAsync([new("num.partitions", "2")], new CancellationToken(canceled: true));

        keeper.Current.PartitionsDefault.ShouldBe(2);
    }

    private sealed class SlowStore : ISettingStore
    {
        private Dictionary<string, string> _settings = [];
        private long _version;

        public Task ReadsEnd { get; set; } = Task.CompletedTask;

        public Task<IReadOnlyDictionary<string, string>> ReadSettingsAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<IReadOnlyDictionary<string, string>> ReadStartsAsync(CancellationToken ct) => throw new NotSupportedException();

        public async Task<SettingChanges> ReadSettingChangesAsync(long since, CancellationToken ct)
        {
            ct.ThrowIfCancellationRequested();
            SettingChanges read = new(_version, _settings, null);
            await ReadsEnd;
            return read;
        }

        public Task ChangeSettingsAsync(IReadOnlyDictionary<string, string?> changes, CancellationToken ct)
        {
            _settings = changes.ToDictionary(change => change.Key, change => change.Value!);
            _version++;
            return Task.CompletedTask;
        }
    }
}
