using Riok.Mapperly.Abstractions;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

/// <summary>
/// Converts answers to their gRPC messages. The build generates the code from the names of the fields, also for nested types, and fails if a field
/// of a message has no source. Null leaves a field unset, and a time becomes milliseconds.
/// </summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Target, RequiredEnumMappingStrategy = RequiredMappingStrategy.Source,
    EnumMappingStrategy = EnumMappingStrategy.ByName, AllowNullPropertyAssignment = false)]
internal static partial class AnswerMessages
{
    public static partial V1.PartitionName ToMessage(this Client.TopicPartition source);

    private static long ToMs(DateTimeOffset time) => time.ToUnixTimeMilliseconds();

    private static long ToMs(DateTime time) => ToMs(new DateTimeOffset(time));

    private static long ToMs(TimeSpan time) => (long)time.TotalMilliseconds;
}
