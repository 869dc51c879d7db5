using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.FrontEnds.Kafka.Dispatch;

/// <summary>Lists the supported APIs and versions. Most clients send this request first.</summary>
internal sealed class ApiVersionsHandler(KafkaHandlers handlers) : IKafkaHandler<ApiVersionsRequest, ApiVersionsResponse>
{
    // Clients take the features from the server with the highest epoch. Raise it when a level changes. Servers without features report -1.
    private const long FeaturesEpoch = 2;

    // Clients of older versions fail on a supported feature whose lowest level is 0.
    private const short LevelZeroVersionMin = 4;

    // The release before this one serves the same levels, so a fleet need not agree on them first.
    private static readonly (string Name, short Level)[] Features =
    [
        ("group.version", 1), // the consumer protocol (KIP-848)
        ("share.version", 2), // share groups with dead letters
        ("transaction.version", 2), // an epoch for each transaction (KIP-890)
    ];

    /// <summary>The response to an unsupported version: it lists the supported ones. Always written as version 0.</summary>
    public static ApiVersionsResponse UnknownVersion => new()
    {
        ErrorCode = KafkaErrorCode.UnsupportedVersion,
        ApiKeys = [Describe(SupportedApis.Get(ApiKey.ApiVersions))],
    };

    public ValueTask<ApiVersionsResponse> HandleAsync(ApiVersionsRequest request, KafkaCall call)
    {
        if (call.Version >= 3)
        {
            if (!IsSoftwareName(request.ClientSoftwareName) || !IsSoftwareName(request.ClientSoftwareVersion))
            {
                throw new BrokerException(
                    BrokerErrorCode.InvalidRequest, "Name and version of the client's software may only contain letters, digits, '-' and '.'.");
            }
            call.Client.Software = new ClientSoftware(request.ClientSoftwareName, request.ClientSoftwareVersion);
        }
        return ValueTask.FromResult(new ApiVersionsResponse
        {
            ApiKeys = [.. handlers.Served.Select(Describe)],
            SupportedFeatures = call.Version < LevelZeroVersionMin
                ? [] : [.. Features.Select(f => new ApiVersionsResponse.SupportedFeature { Name = f.Name, MinVersion = 0, MaxVersion = f.Level })],
            FinalizedFeaturesEpoch = FeaturesEpoch,
            FinalizedFeatures =
                [.. Features.Select(f => new ApiVersionsResponse.FinalizedFeature { Name = f.Name, MinVersionLevel = f.Level, MaxVersionLevel = f.Level })],
        });
    }

    public ApiVersionsResponse Refuse(ApiVersionsRequest request, KafkaErrorCode error, string message) => new() { ErrorCode = error };

    private static ApiVersionsResponse.ApiVersion Describe(ApiSupport api) => new()
    {
        ApiKey = (short)api.Key,
        MinVersion = api.VersionMin,
        MaxVersion = api.VersionMax,
    };

    // Kafka's rule (KIP-511): letters, digits, '-' and '.', starting and ending with a letter or digit.
    private static bool IsSoftwareName(string name) =>
        name.Length > 0 && char.IsAsciiLetterOrDigit(name[0]) && char.IsAsciiLetterOrDigit(name[^1])
            && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '.');
}
