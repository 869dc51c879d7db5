using StreamHouse.Broker.Merging;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Compaction;

/// <summary>Dependencies of all compaction passes of a process.</summary>
/// <param name="Options">The limits of compaction.</param>
/// <param name="Sizes">Compacted slices have the sizes of merged ones.</param>
/// <param name="Merging">Reads slices and stores objects.</param>
/// <param name="Manifest">The rows that this process's readers use.</param>
/// <param name="DecompressedBytesMax">Limit for the decompressed size of a batch.</param>
internal sealed record CompactionServices(
    CompactionOptions Options, MergeOptions Sizes, MergeServices Merging, ManifestCache Manifest, int DecompressedBytesMax)
{
    public BrokerPorts Ports => Merging.Ports;

    /// <summary>The most producers that a partition remembers.</summary>
    public required int ProducersMax { get; init; }
}
