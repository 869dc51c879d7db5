using ReplicatedStore;

namespace StreamHouse.Raft.Tests.Sample;

[Full]
public sealed class StoreTests
{
    /// <summary>A snapshot above the host's 64 MiB would stop all nodes, and again after every restart.</summary>
    [Fact]
    public void Full_store_refuses_to_grow_until_a_key_is_deleted()
    {
        string value = new('x', 1 << 20);
        Store full = new(), restored = new();
        for (int key = 0; key < 65; key++)
        {
            full.Apply(0, new Change($"{key}", value, null).Encode());
        }
        ReadOnlyMemory<byte> snapshot = full.TakeSnapshot();
        snapshot.Length.ShouldBeLessThan(64 << 20);
        restored.Restore(snapshot);

        foreach (Store store in new[] { full, restored })
        {
            store.Apply(0, new Change("new", value, null).Encode());
            store.Get("new").ShouldBeNull();
            store.Apply(0, new Change("0", null, null).Encode());
            store.Apply(0, new Change("new", value, null).Encode());
            store.Get("new").ShouldNotBeNull();
        }
    }
}
