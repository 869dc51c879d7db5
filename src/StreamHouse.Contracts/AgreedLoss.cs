namespace StreamHouse.Contracts;

/// <summary>Keeps a step from affecting more records than its preview has shown.</summary>
public static class AgreedLoss
{
    /// <summary>Refuses the step if the records have become more.</summary>
    /// <param name="previewed">The records of the preview. Null if the caller accepts any number.</param>
    /// <param name="records">The records now.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.OffsetsChanged"/>.</exception>
    public static void Check(long? previewed, long records)
    {
        if (records > previewed)
        {
            throw new BrokerException(
                BrokerErrorCode.OffsetsChanged,
                $"Nothing was changed, because the records have grown from {previewed} to {records} since the preview.");
        }
    }
}
