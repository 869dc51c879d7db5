using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Confluent.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>librdkafka's mock cluster, in the test's process. It has the brokers 1 to 3 on free loopback ports.</summary>
internal sealed unsafe class MockCluster : IDisposable
{
    /// <summary>The librdkafka of the system. Debian's has no topic ids and no leader epochs.</summary>
    public const string Old = "system";

    public const string Recent = "2.16";

    private readonly nint _library;
    private readonly nint _client;
    private readonly nint _cluster;

    public MockCluster(string version = Recent)
    {
        // Both have the same name, so only a path tells them apart.
        string? path = version == Recent ? Path.Combine(AppContext.BaseDirectory, "Kafka/clients/librdkafka-2.16/librdkafka.so.1")
            : Directory.GetDirectories("/usr/lib").Select(folder => Path.Combine(folder, "librdkafka.so.1")).FirstOrDefault(File.Exists);
        if (path is null)
        {
            RequiredTools.Missing("librdkafka");
        }
        _library = NativeLibrary.Load(path!);
        nint conf = ((delegate* unmanaged<nint>)Find("conf_new"))();
        fixed (byte* name = "log_level\0"u8, value = "0\0"u8)
        {
            ((delegate* unmanaged<nint, byte*, byte*, nint, nint, int>)Find("conf_set"))(conf, name, value, 0, 0).ShouldBe(0);
        }
        _client = ((delegate* unmanaged<int, nint, nint, nint, nint>)Find("new"))(0, conf, 0, 0);
        _cluster = ((delegate* unmanaged<nint, int, nint>)Find("mock_cluster_new"))(_client, 3);
        Address = Marshal.PtrToStringUTF8(((delegate* unmanaged<nint, nint>)Find("mock_cluster_bootstraps"))(_cluster))!;
    }

    public string Address { get; }

    public ClientConfig Plain => new() { BootstrapServers = Address };

    /// <summary>Creates a topic. The brokers lead its partitions in turn.</summary>
    public void CreateTopic(string topic, int partitions)
    {
        CallForTopic("mock_topic_create", topic, partitions, 3);
        for (int partition = 0; partition < partitions; partition++)
        {
            SetLeader(topic, partition, 1 + (partition % 3));
        }
    }

    public void SetLeader(string topic, int partition, int broker) => CallForTopic("mock_partition_set_leader", topic, partition, broker);

    public void SetCoordinator(string group, int broker)
    {
        fixed (byte* kind = "group\0"u8, name = Encoding.UTF8.GetBytes(group + '\0'))
        {
            ((delegate* unmanaged<nint, byte*, byte*, int, int>)Find("mock_coordinator_set"))(_cluster, kind, name, broker).ShouldBe(0);
        }
    }

    /// <summary>
    /// No other test may run meanwhile. The mock binds its port again, and aborts if a process that is just starting still has the old socket.
    /// </summary>
    public void SetDown(int broker)
    {
        Cut(broker);
        ((delegate* unmanaged<nint, int, int>)Find("mock_broker_set_down"))(_cluster, broker).ShouldBe(0);
    }

    /// <summary>
    /// Ends the connections of a broker. The mock cannot do that itself: the processes that other tests start inherit its connections, so a closed
    /// one stays open, and the client waits for its timeout.
    /// </summary>
    public void Cut(int broker)
    {
        const int Internet = 2, BothWays = 2;
        int port = IPEndPoint.Parse(Address.Split(',')[broker - 1]).Port;
        byte[] address = new byte[16];
        foreach (int socket in Directory.GetFileSystemEntries("/proc/self/fd").Select(f => int.Parse(Path.GetFileName(f), provider: null)))
        {
            int length = address.Length;
            if (GetPeerName(socket, address, ref length) == 0 && BitConverter.ToUInt16(address) == Internet
                && GetOwnName(socket, address, ref length) == 0 && BinaryPrimitives.ReadUInt16BigEndian(address.AsSpan(2)) == port)
            {
                _ = Shutdown(socket, BothWays);
            }
        }
    }

    /// <summary>Fails the next requests of an API, one with each error.</summary>
    public void PushErrors(ApiKey api, params ErrorCode[] errors)
    {
        fixed (ErrorCode* first = errors)
        {
            ((delegate* unmanaged<nint, short, nint, ErrorCode*, void>)Find("mock_push_request_errors_array"))(
                _cluster, (short)api, errors.Length, first);
        }
    }

    public void Dispose()
    {
        ((delegate* unmanaged<nint, void>)Find("mock_cluster_destroy"))(_cluster);
        ((delegate* unmanaged<nint, void>)Find("destroy"))(_client);
    }

    [DllImport("libc", EntryPoint = "getpeername")]
    private static extern int GetPeerName(int socket, [Out] byte[] address, ref int length);

    [DllImport("libc", EntryPoint = "getsockname")]
    private static extern int GetOwnName(int socket, [Out] byte[] address, ref int length);

    [DllImport("libc", EntryPoint = "shutdown")]
    private static extern int Shutdown(int socket, int how);

    private nint Find(string function) => NativeLibrary.GetExport(_library, "rd_kafka_" + function);

    private void CallForTopic(string function, string topic, int first, int second)
    {
        fixed (byte* name = Encoding.UTF8.GetBytes(topic + '\0'))
        {
            ((delegate* unmanaged<nint, byte*, int, int, int>)Find(function))(_cluster, name, first, second).ShouldBe(0);
        }
    }
}
