using StreamHouse.Contracts;
using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka;

/// <summary>The result of one part of a request, such as a topic or a partition. Other parts are independent of it.</summary>
/// <param name="Code">The error code; none for success.</param>
/// <param name="Message">The error message; null for success.</param>
internal readonly record struct PartFailure(KafkaErrorCode Code, string? Message)
{
    /// <summary>The result of a part that the engine has refused, or success for null.</summary>
    public static PartFailure From(BrokerException? refusal) => refusal is null ? default : new(KafkaErrors.Of(refusal.Code), refusal.Message);

    /// <summary>Processes one part and turns its exceptions into a result.</summary>
    public static async ValueTask<PartFailure> OfAsync(Func<Task> work)
    {
        try
        {
            await work();
            return default;
        }
        catch (TimeoutException)
        {
            return new PartFailure(KafkaErrorCode.RequestTimedOut, "The change did not complete within the request's timeout. It continues in the background.");
        }
        catch (BrokerException e)
        {
            return new PartFailure(KafkaErrors.Of(e.Code), e.Message);
        }
        catch (PartRefusedException e)
        {
            return new PartFailure(e.Code, e.Message);
        }
    }

    /// <summary>Processes one part and turns its exceptions into a result.</summary>
    public static PartFailure Of(Action work)
    {
        try
        {
            work();
            return default;
        }
        catch (BrokerException e)
        {
            return new PartFailure(KafkaErrors.Of(e.Code), e.Message);
        }
        catch (PartRefusedException e)
        {
            return new PartFailure(e.Code, e.Message);
        }
    }
}

/// <summary>Thrown if a part of a request violates a rule that only this protocol has. <see cref="PartFailure"/> catches it.</summary>
/// <param name="code">The error code.</param>
/// <param name="message">What is wrong, and how to fix it.</param>
internal sealed class PartRefusedException(KafkaErrorCode code, string message) : Exception(message)
{
    /// <summary>The error code.</summary>
    public KafkaErrorCode Code { get; } = code;
}
