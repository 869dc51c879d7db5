using System.Text.Json.Serialization;
using StreamHouse.FrontEnds.Http.Events;
using StreamHouse.FrontEnds.Http.Groups;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Produce;
using StreamHouse.FrontEnds.Http.Queues;
using StreamHouse.FrontEnds.Http.Status;

namespace StreamHouse.FrontEnds.Http;

/// <summary>The rules of the API's JSON, which rejects unknown fields. The build generates the code for the documents that are sent often.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    NumberHandling = JsonNumberHandling.Strict,
    RespectNullableAnnotations = true,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(CommitOffsets))]
[JsonSerializable(typeof(EventElsewhere))]
[JsonSerializable(typeof(EventGap))]
[JsonSerializable(typeof(Health))]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(ProduceAccepted))]
[JsonSerializable(typeof(ProduceAnswer))]
[JsonSerializable(typeof(ProduceBody))]
[JsonSerializable(typeof(QueueReceipts))]
[JsonSerializable(typeof(QueueReceive))]
[JsonSerializable(typeof(QueueRecords))]
[JsonSerializable(typeof(ReceiptOutcomes))]
[JsonSerializable(typeof(int))]
[JsonSerializable(typeof(long))]
[JsonSerializable(typeof(string))]
internal sealed partial class HttpJson : JsonSerializerContext;
