using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Uploads;

/// <summary>The uploaders of a process. Records of local topics are safe in the node log, so they wait for larger objects.</summary>
internal sealed class Uploaders(UploadOptions local, UploadOptions objects, UploadServices services, Action<Exception> onFault)
{
    /// <summary>Uploads topics of <see cref="Durability.Local"/>.</summary>
    public SegmentUploader Local { get; } = new(local, services, onFault);

    /// <summary>Uploads topics of <see cref="Durability.Object"/>.</summary>
    public SegmentUploader Objects { get; } = new(objects, services, onFault);

    /// <summary>Number of uploads that have begun but are not committed.</summary>
    public int InFlight => Local.InFlight + Objects.InFlight;

    /// <summary>The uploader of a partition.</summary>
    public SegmentUploader Of(PartitionWriter partition) => partition.Durability.WaitsForUpload ? Objects : Local;

    /// <summary>Notes that a partition has bytes to upload.</summary>
    public void NoteReady(PartitionWriter partition, int bytes) => Of(partition).NoteReady(partition, bytes);

    public void Start()
    {
        Local.Start();
        Objects.Start();
    }

    /// <summary>Starts uploading all tails. Appends are waiting for space, which only uploads can free.</summary>
    public void Flush()
    {
        Local.Flush();
        Objects.Flush();
    }
}
