using System.Collections;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>
/// Lists the calls between servers, with their arguments and results. <see cref="Protos"/> lists those of peer.proto, but not the JSON and the enums
/// inside them. This class finds the server's internal types by name, so it must follow when one is renamed.
/// </summary>
/// <param name="folder">The folder with the server's assemblies.</param>
public sealed class PeerCalls(string folder)
{
    private const BindingFlags Statics = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>The JSON types of each call in <c>CallNames</c>. Null stands for nothing, plain bytes, or methods of the metadata.</summary>
    private static readonly Dictionary<string, (string? Head, string? Reply)> NodeCalls = new()
    {
        ["hello"] = ("NodeCard", "NodeCard"),
        ["read"] = (null, null),
        ["write"] = ("WriteHead", null),
        ["enter"] = ("RosterEntry", "Roster"),
        ["report"] = ("NodeSignal", "ClusterNews"),
        ["list"] = (null, "NodesReport"),
        ["leave"] = ("LeaveRequest", "Boolean"),
        ["keep"] = ("String", "Boolean"),
        ["open-image"] = ("ImageRequest", "ImageOffer"),
        ["read-image"] = ("ImagePiece", null),
        ["store-copy"] = ("CopyRow", "Boolean"),
        ["build-copy"] = ("CopyRecipe", "RecipeOutcome"),
        ["read-copy"] = ("CopyRange", null),
        ["check-copy"] = ("String", "Boolean"),
        ["fetch-copy"] = ("String", "Boolean"),
        ["delete-copy"] = ("String", "Boolean"),
    };

    /// <summary>These travel as plain numbers: in Raft's frames and entries, in failures, and in fields of peer.proto.</summary>
    private static readonly string[] Enums =
    [
        "Transport.Lane", "Transport.ItemKind", "Raft.MessageKind", "Raft.EntryKind", "TailEntryKind", "Recording+ValueKind", "NodeRefusal",
        "BrokerErrorCode", "MoveStep", "Acks", "AckDurability", "OffsetQuery", "HealthState", "TimelineKind", "LinkService", "LinkFault", "CallKind", "CallLane",
    ];

    /// <summary>Routes, headers, and the sizes and marks of binary messages.</summary>
    private static readonly (string Type, string Member)[] Constants =
    [
        ("NodePort", "CallsPath"), ("NodePort", "ReplicasService"), ("PeerProtocol", "Service"), ("PortSplitter", "NodeProtocol"),
        ("ClusterSecret", "Header"), ("PeerSecret", "Header"), ("Envelope", "HeaderBytes"), ("Replies", "Succeeded"), ("Replies", "Failed"),
        ("Link", "Protocol"), ("TransactionCalls", "Claim"), ("TransactionCalls", "Marker"), ("ReplicaSetText", "Version"),
        ("OutgoingMessage", "HeaderBytes"), ("OutgoingMessage", "EntryHeaderBytes"),
    ];

    private static readonly string[] Projects = ["Replication", "Contracts", "Broker", "Hosting", "Raft", "Raft.Hosting"];

    private readonly Type[] _types =
    [
        typeof(string), typeof(bool),
        .. Projects.SelectMany(project => Assembly.LoadFrom(Path.Combine(folder, $"StreamHouse.{project}.dll")).GetTypes()),
    ];

    /// <summary>Lists a method of the metadata. A parameter that cannot be null is a demand, because a caller leaves out only nulls.</summary>
    public static IEnumerable<string> OfMethod(MethodInfo method, JsonSerializerOptions options)
    {
        JsonShape shape = new(options);
        NullabilityInfoContext nullability = new();
        string call = $"metadata {method.Name}";
        ParameterInfo[] parameters = [.. method.GetParameters().Where(p => p.ParameterType != typeof(CancellationToken))];
        return
        [
            call,
            .. parameters.SelectMany(p => shape.Read($"{call} takes {p.Name}", p.ParameterType)),
            .. parameters.Where(p => nullability.Create(p).WriteState != NullabilityState.Nullable).Select(p => Comparison.Demand(call, p.Name!)),
            .. method.ReturnType.GenericTypeArguments is [Type result] ? shape.Read($"{call} returns $", result) : [$"{call} returns nothing"],
        ];
    }

    public IEnumerable<string> Read()
    {
        JsonSerializerOptions cluster = ValueOf<JsonSerializerOptions>("ClusterJson", "Lenient");
        JsonSerializerOptions peers = ValueOf<JsonSerializerOptions>("PeerJson", "Options");
        JsonSerializerOptions survey = ValueOf<JsonSerializerContext>("ReplicaSurvey+Json", "Default").Options;
        cluster.MakeReadOnly();
        peers.MakeReadOnly(populateMissingResolver: true);
        IDictionary callable = ValueOf<IDictionary>("MetadataMethod", "ByName");
        return
        [
            .. Find("IClusterMetadata").GetInterfaces().SelectMany(port => port.GetMethods()).Where(method => callable.Contains(method.Name))
                .SelectMany(method => OfMethod(method, cluster)),
            .. Find("CallNames").GetFields().SelectMany(name => OfNodeCall((string)name.GetValue(null)!, cluster)),
            .. OfCall("node failure", null, Find("CallFailure"), cluster),
            .. ValueOf<IDictionary>("GroupCallCodec", "Kinds").Keys.Cast<string>().SelectMany(kind => OfGroupCall(kind, peers)),
            .. OfCall("witness", Find("WitnessQuestion"), Find("WitnessAnswer"), peers),
            .. OfCall("replicas", Find("SurveyQuestion"), Find("SurveyAnswer"), survey),
            .. Enums.Select(Find).SelectMany(JsonShape.ValuesOf),
            .. Constants.Select(constant => $"constant {constant.Type}.{constant.Member} = {ValueOf<object>(constant.Type, constant.Member)}"),
        ];
    }

    private static IEnumerable<string> OfCall(string call, Type? request, Type? response, JsonSerializerOptions options) =>
    [
        call,
        .. request is null ? [] : new JsonShape(options).Read($"{call} takes $", request),
        .. response is null ? [] : new JsonShape(options).Read($"{call} returns $", response),
    ];

    private IEnumerable<string> OfNodeCall(string name, JsonSerializerOptions options) =>
        NodeCalls.TryGetValue(name, out (string? Head, string? Reply) call)
            ? OfCall($"node {name}", call.Head is null ? null : Find(call.Head), call.Reply is null ? null : Find(call.Reply), options)
            : throw new InvalidOperationException($"The call '{name}' is new. Add its types to {nameof(PeerCalls)} in eng/release-guard.");

    private IEnumerable<string> OfGroupCall(string kind, JsonSerializerOptions options)
    {
        Type call = Find(kind);
        return OfCall($"group {kind}", call, call.BaseType!.GenericTypeArguments[0], options);
    }

    private Type Find(string name) =>
        Array.Find(_types, type => type.FullName!.EndsWith($".{name}", StringComparison.Ordinal)) ?? throw Missing(name);

    private T ValueOf<T>(string type, string member) => Find(type).GetMember(member, Statics) switch
    {
        [FieldInfo field] => (T)field.GetValue(null)!,
        [PropertyInfo property] => (T)property.GetValue(null)!,
        _ => throw Missing($"{type}.{member}"),
    };

    private static InvalidOperationException Missing(string name) =>
        new($"The server has no {name}. Give {nameof(PeerCalls)} in eng/release-guard its new name.");
}
