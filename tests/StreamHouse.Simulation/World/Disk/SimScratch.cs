using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.World.Disk;

/// <summary>
/// One process's scratch files. Some cannot be created, have little room, fail, or flip a bit. That never ends, because compaction must also get by
/// without them.
/// </summary>
internal sealed class SimScratch(SimDisk disk, SimProcess process) : IScratchSpace
{
    private static readonly (TimeSpan First, TimeSpan Last) CallTime = (TimeSpan.FromMicroseconds(20), TimeSpan.FromMilliseconds(20));

    private bool _hasFile;

    /// <inheritdoc/>
    public Task<IScratchFile> CreateAsync(CancellationToken ct) => ActAsync<IScratchFile>(() =>
    {
        Require(!_hasFile, "has not closed its last scratch file");
        if (disk.Faults.Full || disk.Random.Chance(0.15))
        {
            throw new IOException("The simulated disk has no place for a scratch file.");
        }
        _hasFile = true;
        int bytesMax = disk.Random.Chance(0.25) ? disk.Random.Between(0, 12 << 10) : 1 << 20;
        disk.Kernel.Trace.Add(disk.Name, $"create a scratch file of up to {bytesMax} bytes");
        return new File(this, disk, bytesMax, faultChance: disk.Random.Chance(0.2) ? 0.03 : 0);
    });

    private void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            disk.Kernel.Fail(new InvariantException($"{process.Name} {otherwise}."));
        }
    }

    private Task<T> ActAsync<T>(Func<T> act) =>
        WorldCall.RunAsync(process, disk.Random.Duration(CallTime.First, CallTime.Last), act, TimeSpan.Zero, inProcess: true);

    private sealed class File(SimScratch scratch, SimDisk disk, int bytesMax, double faultChance) : IScratchFile
    {
        private readonly Dictionary<long, byte[]> _blocks = [];

        public long BytesMax => bytesMax;

        public Task WriteAsync(long position, ReadOnlyMemory<byte> bytes, CancellationToken ct) => scratch.ActAsync(() =>
        {
            scratch.Require(position + bytes.Length <= bytesMax, "writes beyond the limit of its scratch file");
            if (disk.Faults.Full || disk.Random.Chance(faultChance))
            {
                throw new IOException("The simulated disk has failed to write.");
            }
            byte[] block = _blocks[position] = bytes.ToArray();
            if (disk.Random.Chance(faultChance))
            {
                block[disk.Random.Next(block.Length)] ^= (byte)(1 << disk.Random.Next(8));
            }
            return true;
        });

        public Task ReadAsync(long position, Memory<byte> destination, CancellationToken ct) => scratch.ActAsync(() =>
        {
            if (disk.Random.Chance(faultChance))
            {
                throw new IOException("The simulated disk has failed to read.");
            }
            _blocks[position].CopyTo(destination);
            return true;
        });

        public ValueTask DisposeAsync() => new(scratch.ActAsync(() => scratch._hasFile = false));
    }
}
