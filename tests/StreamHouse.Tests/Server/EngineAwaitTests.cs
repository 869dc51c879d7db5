using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using StreamHouse.Broker;

namespace StreamHouse.Tests.Server;

/// <summary>
/// Lists the members of the framework's tasks, channels and waits that the compiled engine uses. Everything that the engine awaits comes from this
/// list or from one of its ports. Add a member only if it resumes on the engine's scheduler: otherwise it breaks the simulation.
/// </summary>
public sealed class EngineAwaitTests
{
    private static readonly string[] Watched = ["System.Threading", "System.Threading.Tasks", "System.Threading.Tasks.Sources", "System.Threading.Channels", "System.IO", "System.IO.Pipelines"];

    // They only guard memory and never wait for scheduled work.
    private static readonly string[] Ignored = ["Interlocked", "LazyInitializer", "Lock", "Monitor", "Volatile"];

    private static readonly HashSet<string> Allowed =
    [
        "CancellationToken.Equals", "CancellationToken.ThrowIfCancellationRequested", "CancellationToken.UnsafeRegister",
        "CancellationTokenRegistration.DisposeAsync", "CancellationTokenSource.Cancel", "CancellationTokenSource.CancelAfter",
        "CancellationTokenSource.CreateLinkedTokenSource",
        "CancellationTokenSource.Dispose", "ITimer.Change", "IValueTaskSource.GetResult", "IValueTaskSource.GetStatus",
        "IValueTaskSource.OnCompleted", "ManualResetValueTaskSourceCore.GetResult", "ManualResetValueTaskSourceCore.GetStatus",
        "ManualResetValueTaskSourceCore.OnCompleted", "ManualResetValueTaskSourceCore.Reset",
        "ManualResetValueTaskSourceCore.SetException", "ManualResetValueTaskSourceCore.SetResult", "Task.Delay", "Task.FromResult",
        "Task.GetAwaiter", "Task.WaitAsync", "Task.Yield", "TaskCompletionSource.SetResult", "TaskCompletionSource.TrySetCanceled",
        "TaskCompletionSource.TrySetException", "TaskCompletionSource.TrySetResult", "Timeout.InfiniteTimeSpan", "ValueTask.GetAwaiter",
    ];

    [Fact]
    public void Engine_uses_only_tasks_and_waits_that_stay_on_its_scheduler()
    {
        List<string> used = Used(typeof(LocalBroker).Assembly.Location);

        used.ShouldContain("Task.Delay", "The engine certainly uses this: the scan must find it.");
        used.Except(Allowed).ShouldBeEmpty();
        Allowed.Except(used).ShouldBeEmpty("Remove members from the list that the engine no longer uses.");
    }

    [Fact]
    public void The_scan_finds_banned_members()
    {
        List<string> used = Used(typeof(EngineAwaitTests).Assembly.Location);

        used.ShouldContain("Parallel.ForEachAsync");
        used.ShouldContain("Task.WhenAll");
    }

    // Returns the members of the watched namespaces that an assembly refers to, as "Type.Member".
    private static List<string> Used(string assembly)
    {
        using PEReader file = new(File.OpenRead(assembly));
        MetadataReader metadata = file.GetMetadataReader();
        SortedSet<string> used = new(StringComparer.Ordinal);
        foreach (MemberReferenceHandle handle in metadata.MemberReferences)
        {
            MemberReference member = metadata.GetMemberReference(handle);
            string name = metadata.GetString(member.Name);
            if (TypeOf(metadata, member.Parent) is { } type && Watched.Contains(metadata.GetString(type.Namespace))
                && name != ".ctor" && !name.StartsWith("get_", StringComparison.Ordinal))
            {
                string typeName = metadata.GetString(type.Name).Split('`')[0];
                if (!Ignored.Contains(typeName))
                {
                    used.Add($"{typeName}.{name}");
                }
            }
        }
        return [.. used];
    }

    private static TypeReference? TypeOf(MetadataReader metadata, EntityHandle parent)
    {
        if (parent.Kind == HandleKind.TypeSpecification)
        {
            // The signature of a generic type begins with two bytes that mark it as one. The type follows.
            BlobReader signature = metadata.GetBlobReader(metadata.GetTypeSpecification((TypeSpecificationHandle)parent).Signature);
            if (signature.ReadSignatureTypeCode() != SignatureTypeCode.GenericTypeInstance)
            {
                return null;
            }
            signature.ReadCompressedInteger();
            parent = signature.ReadTypeHandle();
        }
        return parent.Kind == HandleKind.TypeReference ? metadata.GetTypeReference((TypeReferenceHandle)parent) : null;
    }
}
