using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata;

/// <content>The dead bytes of objects.</content>
public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public async Task<IReadOnlyList<ObjectUse>> ListObjectUsesAsync(Guid after, int limit, CancellationToken ct) =>
        await _sql.QueryAsync(s => ReclaimSql.ListUses(s, after, limit), ct);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<LiveSlice>> ListLiveSlicesAsync(Guid objectId, CancellationToken ct) =>
        await _sql.QueryAsync(s => ReclaimSql.ListLive(s, objectId), ct);

    /// <inheritdoc/>
    public Task<DeadTotals> MeasureDeadBytesAsync(CancellationToken ct) => _sql.QueryAsync(ReclaimSql.MeasureDead, ct);

    /// <inheritdoc/>
    public Task<long> MeasureHeldBytesAsync(CancellationToken ct) => _sql.QueryAsync(ReclaimSql.MeasureHeld, ct);

    /// <inheritdoc/>
    public async Task<bool> CommitMoveAsync(MoveCommit move, CancellationToken ct)
    {
        try
        {
            return await _sql.FreeAsync(s => ReclaimSql.Commit(s, move), ct);
        }
        catch (MergeOutdatedException)
        {
            return false;
        }
    }

    /// <inheritdoc/>
    public Task<int> ForgetDeletedTopicsAsync(TimeSpan age, CancellationToken ct) => _sql.WriteAsync(s => ReclaimSql.ForgetTopics(s, age), ct);

    /// <summary>See <see cref="ISqlExecutor.TryLendReserve"/>.</summary>
    internal bool TryLendReserve() => _sql.TryLendReserve();
}
