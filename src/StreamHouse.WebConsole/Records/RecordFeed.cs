using StreamHouse.Client;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.WebConsole.Records;

/// <summary>The rows of the page, and the search that fills them. It holds a bounded number of rows, and only their beginnings.</summary>
/// <param name="session">The tab.</param>
/// <param name="query">The search.</param>
/// <param name="hasConditions">Whether the search may pass many records without a match.</param>
/// <param name="clock">The clock.</param>
/// <param name="changed">Renders the page.</param>
internal sealed class RecordFeed(ConsoleSession session, RecordQuery query, bool hasConditions, TimeProvider clock, Action changed)
{
    private const int PageRows = 50, RowsMax = 500, LiveRows = 100, FillPagesMax = 10;

    // The headers are cut at this size too. The error of a dead letter follows six other headers.
    private const int PreviewBytes = 1024;

    // The pauses bound what a busy topic costs the server and the browser.
    private static readonly TimeSpan LivePause = TimeSpan.FromMilliseconds(30), FloodPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(2), ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly RecordQuery _query = query with { BytesMax = PreviewBytes };
    private string? _cursor;
    private int _wanted;

    public List<BrowsedRecord> Rows { get; private set; } = [];

    /// <summary>The rows to find at first, if those are more than a page.</summary>
    public int FirstRows { get; init; }

    /// <summary>The earlier rows that have made room for later ones.</summary>
    public int Dropped { get; private set; }

    public bool IsLive => _query.Order == RecordOrder.Live;

    public bool IsRunning { get; private set; }

    public bool IsComplete { get; private set; }

    /// <summary>Whether a live tail has jumped to the end, because records came faster than the page shows them.</summary>
    public bool HasSkipped { get; private set; }

    public long Scanned { get; private set; }

    public long Remaining { get; private set; }

    public int PartitionsLeft { get; private set; }

    public bool HasPartlySearched { get; private set; }

    /// <summary>Why the last request failed. The feed keeps trying while it <see cref="IsRunning"/>.</summary>
    public StreamHouseException? Failure { get; private set; }

    /// <summary>Finds the next rows, or follows the topic. After a cancellation, another call continues where this one stopped.</summary>
    public async Task RunAsync(CancellationToken ct)
    {
        if (!IsLive && Rows.Count >= _wanted)
        {
            (Rows, Dropped) = Rows.Count >= RowsMax ? (Rows[PageRows..], Dropped + PageRows) : (Rows, Dropped);
            _wanted = Math.Max(Rows.Count + PageRows, FirstRows);
        }
        (IsRunning, Failure) = (true, null);
        try
        {
            while (!await TryAsync(ct))
            {
                changed();
                await Task.Delay(RetryPause, clock, ct);
            }
        }
        catch (Exception e) when (ct.IsCancellationRequested && e is OperationCanceledException or ObjectDisposedException)
        {
            // The person has stopped the search, or has left.
        }
        finally
        {
            IsRunning = false;
            changed();
        }
    }

    // Returns false if the caller should retry.
    private async Task<bool> TryAsync(CancellationToken ct)
    {
        try
        {
            await (IsLive ? FollowAsync(ct) : SearchAsync(ct));
            return true;
        }
        catch (StreamHouseException e)
        {
            ct.ThrowIfCancellationRequested();
            Failure = e;
            if (e.IsRetriable && !session.HasEnded)
            {
                return false;
            }

            // Records that are deleted or forbidden by now must not stay on the page.
            Rows = [];
            return true;
        }
    }

    private async Task SearchAsync(CancellationToken ct)
    {
        long shownAt = 0;
        while (!IsComplete && Rows.Count < _wanted)
        {
            RecordPage page = await ReadAsync(_query with { Cursor = _cursor, Limit = _wanted - Rows.Count }, ct);
            Note(page);
            Rows.AddRange(page.Records);
            IsComplete = page.Cursor is null;
            if (shownAt == 0 || clock.GetElapsedTime(shownAt) >= ProgressInterval)
            {
                shownAt = clock.GetTimestamp();
                changed();
            }
        }
    }

    private async Task FollowAsync(CancellationToken ct)
    {
        RecordQuery live = _query with { Limit = LiveRows, Offset = null, Since = null, Until = null };
        while (true)
        {
            await session.WhenVisible.WaitAsync(ct);
            if (_cursor is null)
            {
                // The tail begins first. In the other order, records between the two requests would be missing.
                RecordPage start = await ReadAsync(live, ct);
                Rows = await session.Client.Records.SearchAsync(live with { Order = RecordOrder.Newest }, ct)
                    .Take(hasConditions ? 1 : FillPagesMax).SelectMany(newest => newest.Records).Take(LiveRows).ToListAsync(ct);
                Note(start);
                changed();
            }
            RecordPage page = await ReadAsync(live with { Cursor = _cursor }, ct);
            Note(page);
            if (page.Remaining > LiveRows && (!hasConditions || page.Records.Count == LiveRows))
            {
                (_cursor, HasSkipped) = (null, true);
                await Task.Delay(FloodPause, clock, ct);
                continue;
            }
            Rows = [.. page.Records.Reverse().ExceptBy(Rows.Select(row => row.Position), row => row.Position).Concat(Rows).Take(LiveRows)];
            changed();
            await Task.Delay(page.Remaining > 0 ? TimeSpan.Zero : LivePause, clock, ct);
        }
    }

    private async Task<RecordPage> ReadAsync(RecordQuery next, CancellationToken ct)
    {
        RecordPage page = await session.Client.Records.SearchAsync(next, ct).FirstAsync(ct);
        ct.ThrowIfCancellationRequested();
        return page;
    }

    private void Note(RecordPage page)
    {
        (_cursor, Remaining, PartitionsLeft, Failure) = (page.Cursor, page.Remaining, page.PartitionsLeft, null);
        Scanned += page.Scanned;
        HasPartlySearched |= page.PartlySearched > 0;
    }
}
