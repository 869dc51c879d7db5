using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Segments;

/// <summary>
/// Tombstones objects that their writer knows were never committed. The collector cannot tell them from lost records, and would keep them for weeks.
/// A tombstone is always safe, because it fails after a commit. Safe for concurrent use.
/// </summary>
internal sealed class UnusedObjects(IManifestStore manifest, ILogger logger)
{
    /// <summary>While the metadata is away, further objects are left to the collector.</summary>
    private const int WaitingMax = 1000;

    private readonly Lock _lock = new();
    private List<PendingObject> _waiting = [];
    private bool _isSending;

    /// <summary>Queues an object for a tombstone. Its PUT may have failed, or may still arrive.</summary>
    /// <param name="bytes">0 after a failed PUT, so that its deletion does not count as freed space.</param>
    public void Add(Guid id, string key, long bytes)
    {
        lock (_lock)
        {
            if (_waiting.Count < WaitingMax)
            {
                _waiting.Add(new PendingObject(id, key, bytes));
            }
            if (_isSending)
            {
                return;
            }
            _isSending = true;
        }
        _ = SendAsync();
    }

    // One call at a time, so that an outage of the object store cannot crowd the commits out of the metadata store.
    private async Task SendAsync()
    {
        while (Take() is { } unused)
        {
            try
            {
                await manifest.DiscardAsync(unused, CancellationToken.None);
            }
            catch (Exception e)
            {
                Log.UnusedLeft(logger, unused.Count, unused[0].Key, e.Message);
            }
        }
    }

    private List<PendingObject>? Take()
    {
        lock (_lock)
        {
            _isSending = _waiting.Count > 0;
            if (!_isSending)
            {
                return null;
            }
            (List<PendingObject> taken, _waiting) = (_waiting, []);
            return taken;
        }
    }
}
