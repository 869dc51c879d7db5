using System.Diagnostics;
using System.Runtime.ExceptionServices;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Races.Probes;

namespace StreamHouse.Races.Workloads;

/// <summary>Runs one workload as the whole process, and ends the process at the first fault. It reports on standard error, like the server.</summary>
internal static class WorkloadProcess
{
    public const string LoadBegins = "The load begins.";
    public const string Found = "FOUND";

    public static async Task<int> RunAsync(Workload workload, TimeSpan duration, string folder)
    {
        AppDomain.CurrentDomain.FirstChanceException += OnThrown;
        TaskScheduler.UnobservedTaskException += OnUnobserved;
        Load load = new(duration);
        try
        {
            await (workload switch
            {
                Workload.Kafka => HostedServer.RunAsync(folder, server => new KafkaWorkload(server, load).RunAsync()),
                Workload.Grpc => HostedServer.RunAsync(folder, server => GrpcWorkload.RunAsync(server, load)),
                Workload.Client => HostedServer.RunAsync(folder, server => new ClientWorkload(server.Client, load).RunAsync()),
                Workload.Quorum => QuorumWorkload.RunAsync(folder, load),
                Workload.Link => HostedServer.RunAsync(folder, server => LinkWorkload.RunAsync(server, load)),
                Workload.Regions => RegionsWorkload.RunAsync(folder, load),
                Workload.Unpacking => UnpackingWorkload.RunAsync(load),
                Workload.DiskCache => DiskCacheWorkload.RunAsync(folder, load),
                Workload.Splits => SplitWorkload.RunAsync(folder, load),
                Workload.Queues => HostedServer.RunAsync(folder, server => new QueueWorkload(server).RunAsync(load)),
                Workload.Shares => HostedServer.RunAsync(folder, server => new ShareWorkload(server).RunAsync(load)),
                Workload.Registry => RegistryWorkload.RunAsync(load),
                Workload.NodeLog => NodeLogWorkload.RunAsync(folder, load),
                Workload.RaftHost => new RaftWorkload(folder, load).RunAsync(),
                Workload.WriterChange => HostedServer.RunAsync(folder, WriterChange.RunAsync),
                _ => throw new ArgumentOutOfRangeException(nameof(workload)),
            });
            (workload == Workload.WriterChange || Pauses.Count > 0).ShouldBeTrue("No thread has paused, so the product is not rewritten.");
        }
        catch (Exception e)
        {
            Fail($"{e}");
        }

        // The finalizers report the exceptions of tasks that nothing awaits.
        GC.Collect();
        GC.WaitForPendingFinalizers();
        Console.Error.WriteLine($"{workload}: {load}; {Pauses.Count} pauses, {PoolLedger.Returns} checked returns");
        return 0;
    }

    public static void Fail(string fault)
    {
        Console.Error.WriteLine($"{Found} {fault}");

        // An orderly exit would wait for the server, which may hang now.
        Process.GetCurrentProcess().Kill();
    }

    // The product may catch these, but they are never right.
    private static void OnThrown(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is PoolMisuseException or NullReferenceException or IndexOutOfRangeException
            or ObjectDisposedException { ObjectName: nameof(SharedBuffer) })
        {
            Fail($"{thrown.Exception.GetType().Name}: {thrown.Exception.Message}\n{new StackTrace(fNeedFileInfo: true)}");
        }
    }

    private static void OnUnobserved(object? sender, UnobservedTaskExceptionEventArgs task)
    {
        if (task.Exception.InnerException is InvalidOperationException or ArgumentException or KeyNotFoundException
            && task.Exception.InnerException.StackTrace?.Contains(" StreamHouse.", StringComparison.Ordinal) == true)
        {
            Fail($"A background task failed: {task.Exception.InnerException}");
        }
    }
}
