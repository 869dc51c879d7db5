using Mono.Cecil;
using StreamHouse.Races.Workloads;

namespace StreamHouse.Races.Rewriting;

/// <summary>A race that a test puts into its copy of the product, to show that a workload finds such races.</summary>
/// <param name="Assembly">The assembly to change.</param>
/// <param name="Method">The type and the method to change.</param>
/// <param name="Mistake">The change.</param>
/// <param name="Workload">The workload that must find the race.</param>
internal sealed record PlantedRace(string Assembly, string Method, Action<MethodDefinition> Mistake, Workload Workload)
{
    public const string ResponseSentTwice = "the reply writer reads its list after it has given up its role";
    public const string BufferReturnedTwice = "a shared buffer reads its count again after it has lowered it";
    public const string BufferRetainedLate = "the node log retains a batch after it has queued it";

    public static IReadOnlyDictionary<string, PlantedRace> All { get; } = new Dictionary<string, PlantedRace>
    {
        [ResponseSentTwice] =
            new("StreamHouse.FrontEnds.Kafka", "ReplyWriter.TryCollect", Mistakes.ReturnWhetherFilled("_sending"), Workload.Kafka),
        [BufferReturnedTwice] = new("StreamHouse.Contracts", "SharedBuffer.Release", Mistakes.ReadAgain("_references"), Workload.NodeLog),
        [BufferRetainedLate] = new("StreamHouse.Broker", "LogWriter.Append", Mistakes.CallAfterLock("Retain"), Workload.NodeLog),
        ["a reply writer takes its role after the lock"] =
            new("StreamHouse.FrontEnds.Kafka", "ReplyQueue.TryBeginWriting", Mistakes.StoreAfterLock("_writing"), Workload.Kafka),
        ["a gRPC stream forgets its waiter after the lock"] =
            new("StreamHouse.FrontEnds.Grpc", "PendingAnswers.Add", Mistakes.StoreAfterLock("_answerAwaited"), Workload.Grpc),
        ["a Raft worker gets its work after the lock"] =
            new("StreamHouse.Raft.Hosting", "Worker.TryQueue", Mistakes.CallAfterLock("Add"), Workload.RaftHost),
        ["a producer stops observing after the lock"] =
            new("StreamHouse.Client", "PartitionProducer.NextToObserve", Mistakes.StoreAfterLock("_isObserving"), Workload.Client),
    };

    public void PlantIn(ModuleDefinition module) =>
        Mistake(module.GetTypes().SelectMany(type => type.Methods).Single(method => $"{method.DeclaringType.Name}.{method.Name}" == Method));
}
