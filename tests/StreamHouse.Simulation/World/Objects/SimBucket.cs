using StreamHouse.Broker.Segments;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.World.Objects;

/// <summary>The stored objects. They are never overwritten.</summary>
internal sealed class SimBucket(SimKernel kernel, SimRandom random)
{
    private readonly Dictionary<string, SimObject> _objects = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _keys = new(StringComparer.Ordinal);

    public SimRandom Random => random;

    public SimKernel Kernel => kernel;

    /// <summary>Whether the engine takes the bucket for a folder.</summary>
    public bool IsLocal { get; set; }

    /// <summary>Current behaviour.</summary>
    public ObjectFaults Faults { get; set; } = new();

    /// <summary>The broken links, by the name of their process.</summary>
    public Dictionary<string, BrokenLink> Links { get; } = [];

    public IReadOnlyDictionary<string, SimObject> Objects => _objects;

    /// <summary>Called with the key and the age of each deleted object.</summary>
    public Action<string, TimeSpan>? Deleted { get; set; }

    /// <summary>Called with the process that stored an object.</summary>
    public Action<SimProcess>? Stored { get; set; }

    /// <summary>Called with the key of each new object.</summary>
    public Action<string>? Added { get; set; }

    /// <summary>Whether it refuses new objects for lack of space.</summary>
    public bool IsFull { get; set; }

    public bool TryPut(string key, byte[] bytes, SimProcess by)
    {
        if (IsFull)
        {
            throw new ObjectStoreFullException("The simulated store is full.");
        }
        if (!_objects.TryAdd(key, new SimObject(bytes, kernel.World.Clock.GetUtcNow())))
        {
            return false;
        }
        _keys.Add(key);
        kernel.Trace.Add("bucket", $"put {key}, {bytes.Length} bytes");
        Stored?.Invoke(by);
        Added?.Invoke(key);
        return true;
    }

    /// <summary>Returns the object with this key, or null.</summary>
    public SimObject? Find(string key) => _objects.GetValueOrDefault(key);

    /// <summary>Returns the objects behind a key, in the order of their keys.</summary>
    public IEnumerable<(string Key, SimObject Stored)> ListAfter(string after)
    {
        foreach (string key in _keys.GetViewBetween(after, "\uffff"))
        {
            if (key != after)
            {
                yield return (key, _objects[key]);
            }
        }
    }

    public void Delete(string key)
    {
        if (_objects.Remove(key, out SimObject? gone))
        {
            _keys.Remove(key);
            kernel.Trace.Add("bucket", $"deleted {key}");
            Deleted?.Invoke(key, kernel.World.Clock.GetUtcNow() - gone.LastModified);
        }
    }
}

/// <summary>A stored object.</summary>
internal sealed record SimObject(byte[] Bytes, DateTimeOffset LastModified);
