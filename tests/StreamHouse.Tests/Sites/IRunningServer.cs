namespace StreamHouse.Tests.Sites;

/// <summary>A server that is ready, in a process of its own or in that of the tests.</summary>
internal interface IRunningServer : IAsyncDisposable
{
    string DataFolder { get; }

    Uri Grpc { get; }

    Uri Http { get; }

    string Kafka { get; }

    string Log { get; }
}
