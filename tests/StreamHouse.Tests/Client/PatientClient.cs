using StreamHouse.Client;

namespace StreamHouse.Tests.Client;

/// <summary>For clients of real servers, whose timeouts must only guard against a hang.</summary>
internal static class PatientClient
{
    /// <summary>A back-off that leaves no time for a second attempt.</summary>
    public static RetryOptions NoRetry { get; } = new() { BackoffInitial = TimeSpan.FromHours(1), BackoffMax = TimeSpan.FromHours(1) };

    public static StreamHouseClientOptions Options(string address) => new()
    {
        Addresses = [address], ConnectTimeout = Eventually.Limit, CallTimeout = Eventually.Limit,
        Producer = new() { RequestTimeout = Eventually.Limit },
    };
}
