using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using static StreamHouse.Raft.Tests.Core.Replicas;

namespace StreamHouse.Raft.Tests.Core;

/// <summary>What a host of thousands of groups needs of the core: little memory, few allocations, and no shared state.</summary>
public sealed class FootprintTests(ITestOutputHelper output)
{
    private const BindingFlags AnyField = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    [Fact]
    public void Quiesced_replica_gives_back_the_memory_of_a_burst()
    {
        RaftNode[] nodes = Group();
        for (int i = 0; i < 200; i++)
        {
            nodes[0].Propose(new byte[100]);
            nodes[0].ReadIndex();
            nodes.Settle();
        }
        Array.ForEach(nodes, n => n.Compact(n.AppliedIndex, default));
        nodes.Settle();

        nodes[0].TryQuiesce().ShouldBeTrue();
        nodes.Settle();

        long[] sizes = [.. nodes.Select(n => SizeOf(n, new HashSet<object>([Options, Three], ReferenceEqualityComparer.Instance)))];
        output.WriteLine($"Bytes of the leader and its followers: {string.Join(", ", sizes)}");
        sizes.ShouldAllBe(size => size < 1536);
    }

    [Fact]
    public void Entries_reach_the_state_machine_of_a_follower_without_a_copy()
    {
        RaftNode[] nodes = Group();
        byte[] data = new byte[100];

        nodes[0].Propose(data);
        nodes.Settle();

        nodes[2].Entries.Span[^1].Data.Equals(data.AsMemory()).ShouldBeTrue();
    }

    [Fact]
    public void Proposal_allocates_only_its_slots_in_the_logs()
    {
        const int Rounds = 2000;
        (RaftNode[] nodes, Ready ready, byte[] data) = ([], new Ready(), new byte[16]);

        long bytes = Allocations.Of(() =>
        {
            nodes = Group();
            for (int round = 0; round < Rounds; round++)
            {
                nodes[0].Propose(data);
                nodes[0].Tick();
                for (int step = 0; step < 4 * nodes.Length; step++)
                {
                    RaftNode node = nodes[step % nodes.Length];
                    node.TakeReady(ready);
                    node.ReportStored(ready.Write);
                    node.ReportApplied(ready.CommittedEntries.IsEmpty ? 0 : ready.CommittedEntries.Span[^1].Index);
                    foreach (ref readonly Message message in ready.Messages)
                    {
                        nodes[message.To.Node - 1].Step(message);
                    }
                }
            }
        });

        // Three arrays have doubled up to 2,048 slots. One object of 24 bytes for each proposal would exceed the rest.
        long slotBytes = 3L * 2 * 2048 * Unsafe.SizeOf<Entry>();
        (bytes - Allocations.Of(() => Group()) - slotBytes).ShouldBeLessThan(Rounds * 12);
        nodes.ShouldAllBe(n => n.AppliedIndex == Rounds + 1);
    }

    [Fact]
    public void Core_has_no_static_fields_but_the_tables_of_its_checksum_and_refers_to_no_library()
    {
        Assembly core = typeof(RaftNode).Assembly;

        core.GetTypes().Where(t => !t.FullName!.Contains('<', StringComparison.Ordinal))
            .SelectMany(t => t.GetFields(BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static))
            .Where(f => !f.IsLiteral).Select(f => (f.DeclaringType!.Name, f.Name, f.IsInitOnly))
            .ShouldBe([("Crc32C", "Shifts", true), ("Crc32C", "BytePowers", true)]);
        core.GetReferencedAssemblies().Select(a => a.Name).ShouldBeSubsetOf(
            ["System.Runtime", "System.Collections", "System.Linq", "System.Memory", "System.Runtime.InteropServices", "System.Runtime.Intrinsics"]);
    }

    private static RaftNode[] Group()
    {
        RaftNode[] nodes = [.. Enumerable.Range(0, 3).Select(position => Start(Stored([], 0), position))];
        nodes[0].Campaign();
        nodes.Settle();
        return nodes;
    }

    /// <summary>Adds up the objects that a value reaches. It measures a copy of each, so other tests do not disturb the sum.</summary>
    private static long SizeOf(object? value, HashSet<object> seen)
    {
        if (value is null || value.GetType().IsPrimitive || value is Enum || !seen.Add(value))
        {
            return 0;
        }
        var copy = typeof(object).GetMethod(nameof(MemberwiseClone), AnyField)!.CreateDelegate<Func<object, object>>();
        long own = value is ValueType ? 0 : Allocations.Of(() => copy(value));
        IEnumerable<object?> parts =
            value is Array ? ((IEnumerable)value).Cast<object?>() : value.GetType().GetFields(AnyField).Select(f => f.GetValue(value));
        return own + parts.Sum(part => SizeOf(part, seen));
    }
}
