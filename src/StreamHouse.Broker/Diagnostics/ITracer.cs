using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;

namespace StreamHouse.Broker.Diagnostics;

/// <summary>Makes spans of the engine's work. It is a port, because spans need random ids and the wall clock. Thread-safe; never blocks.</summary>
public interface ITracer
{
    /// <summary>Starts the trace of a batch that this process appends. Returns null if it is not sampled.</summary>
    /// <param name="request">The append.</param>
    /// <param name="records">The batch's records. May be empty if they have no headers.</param>
    IAppendTrace? StartAppend(in AppendRequest request, RecordReader records);

    /// <summary>Starts the trace of an unchecked batch that this process forwards. Returns null if it is not sampled.</summary>
    IAppendTrace? StartForward(in AppendRequest request);

    /// <summary>Records a fetch that has just ended.</summary>
    void Fetched(FetchResult result, TimeSpan duration);
}
