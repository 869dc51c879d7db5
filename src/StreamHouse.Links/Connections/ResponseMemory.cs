using System.Numerics;
using StreamHouse.Contracts.Buffers;

namespace StreamHouse.Links.Connections;

/// <summary>Where a response is read to.</summary>
/// <param name="Buffers">Supplies the memory.</param>
/// <param name="Budget">Counts it.</param>
/// <param name="BytesMax">The largest response. Rounded up to a power of two, it must fit into the budget.</param>
internal sealed record ResponseMemory(BufferPool Buffers, Budget Budget, int BytesMax)
{
    public async Task<Response> RentAsync(int bytes, CancellationToken ct)
    {
        long capacity = Math.Max(4096, BitOperations.RoundUpToPowerOf2((uint)bytes));
        await Budget.TakeAsync(capacity, ct);
        return new Response(new BufferSlice(Buffers.Rent(bytes), 0, bytes), Budget, capacity);
    }
}

/// <summary>The bytes of a response after its correlation id. The owner disposes it once.</summary>
internal sealed class Response(BufferSlice bytes, Budget budget, long charged) : IDisposable
{
    public BufferSlice Bytes => bytes;

    public void Dispose()
    {
        bytes.Owner.Release();
        budget.Return(charged);
    }
}
