using StreamHouse.Contracts.Queues;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Services.Messages;

/// <summary>Converts the state of a queue to its gRPC message.</summary>
internal static class QueueDescriptions
{
    public static QueueDescription Of(QueueStatus queue, IDictionary<string, string> settings)
    {
        QueueDescription message = queue.ToMessage();
        message.Settings.Add(settings);
        return message;
    }
}
