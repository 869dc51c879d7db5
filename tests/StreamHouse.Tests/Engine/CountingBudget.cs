using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Tests.Engine;

/// <summary>A budget that grants every request in full, or nothing.</summary>
internal sealed class CountingBudget : IFetchBudget
{
    public bool IsFull { get; init; }

    public int GrantMax { get; set; } = int.MaxValue;

    public int Granted { get; private set; }

    public long Held { get; private set; }

    public ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct)
    {
        Granted++;
        bytesMax = Math.Min(bytesMax, GrantMax);
        Held += IsFull ? 0 : bytesMax;
        return ValueTask.FromResult(IsFull ? 0 : bytesMax);
    }

    public void Release(long bytes) => Held -= bytes;
}
