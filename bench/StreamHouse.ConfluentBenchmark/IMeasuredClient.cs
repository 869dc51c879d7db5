namespace StreamHouse.ConfluentBenchmark;

internal interface IMeasuredClient : IAsyncDisposable
{
    /// <summary>Writes records, and waits until all are acknowledged.</summary>
    Task ProduceAsync(int count);

    /// <summary>Reads records that were written before.</summary>
    Task ConsumeAsync(int count);
}
