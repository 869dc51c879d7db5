using StreamHouse.Contracts;
using StreamHouse.PlainText;

namespace StreamHouse.Services.Settings;

/// <summary>Lets gRPC and HTTP take the settings of topics with units. Kafka's protocol takes only numbers, as Kafka does.</summary>
internal static class TopicValues
{
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidConfig"/>.</exception>
    public static string ToStored(string name, string value)
    {
        try
        {
            return SettingUnits.ToStored(name, value);
        }
        catch (FormatException e)
        {
            throw new BrokerException(BrokerErrorCode.InvalidConfig, $"Setting '{name}': {e.Message}", e);
        }
    }
}
