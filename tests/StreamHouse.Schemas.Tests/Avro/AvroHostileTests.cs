using StreamHouse.Schemas.Avro;
using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Avro.AvroRig;

namespace StreamHouse.Schemas.Tests.Avro;

/// <summary>Inputs that would take a plain implementation any amount of stack, time or memory. The allocated bytes stand for the work.</summary>
[Full]
public sealed class AvroHostileTests
{
    [Fact]
    public void Deep_schemas_are_refused()
    {
        Refusal(() => Parse(new string('[', 1_000_000))).ShouldContain("depth");
        Refusal(() => Parse($"[{Many(10_000, i => RecordOf($"R{i}", i < 9_999 ? $"'R{i + 1}'" : "'int'"))}]")).ShouldContain("depth");
    }

    [Fact]
    public void A_namespace_is_not_copied_for_each_name()
    {
        static string With(int chars) =>
            $"{{'type':'fixed','size':1,'name':'F','namespace':'{new string('n', chars)}','aliases':[{Many(100_000, i => $"'a{i}'")}]}}";

        Bounded(() => Parse(With(250)).Text.Length, mebibytes: 48).ShouldBeLessThanOrEqualTo(With(250).Length);
        Refusal(() => Parse(With(50_000))).ShouldContain("250 characters");
    }

    [Fact]
    public void A_long_chain_of_references_with_diamonds_costs_what_each_link_adds()
    {
        static AvroSchema Chain()
        {
            AvroSchema before = Parse(RecordOf("R0")), last = Parse(RecordOf("R1", "'R0'"), before);
            for (int i = 2; i < 5_000; i++)
            {
                (before, last) = (last, Parse(RecordOf($"R{i}", $"'R{i - 1}'", "'R0'"), before, last));
            }
            return last;
        }

        AvroSchema chain = Bounded(Chain);

        chain.FindFaults(Chain()).ShouldHaveSingleItem().Rule.ShouldBe("SCHEMA_TOO_COMPLEX");
        chain.Find("")!.Check([]).ShouldNotBeNull().Problem.ShouldContain("levels");
    }

    [Fact]
    public void Wide_unions_are_compared_by_name()
    {
        string text = $"[{Many(10_000, i => RecordOf($"n{i}.R", "'int'"))}]";
        AvroSchema union = Parse(text), same = Parse(text), changed = Parse(text.Replace("'int'", "'null'"));

        Bounded(() => union.FindFaults(same)).ShouldBeEmpty();
        Bounded(() => union.FindFaults(changed)).Count.ShouldBeInRange(1, SchemaLimits.FaultsMax);
    }

    [Fact]
    public void A_comparison_of_each_branch_with_each_is_cut_off()
    {
        AvroSchema reader = Parse($"[{Many(5_000, i => RecordOf($"a{i}.R", i < 4_999 ? "'null'" : "'int'"))}]");
        AvroSchema writer = Parse($"[{Many(5_000, i => RecordOf($"b{i}.R", "'int'"))}]");

        Bounded(() => reader.FindFaults(writer)).ShouldHaveSingleItem().Rule.ShouldBe("SCHEMA_TOO_COMPLEX");
    }

    [Fact]
    public void Types_that_double_at_each_level_are_compared_once_and_never_unfolded()
    {
        static AvroSchema Doubling(string leaf) =>
            Parse(Enumerable.Range(1, 60).Aggregate(RecordOf("R0", leaf), (inner, i) => RecordOf($"R{i}", inner, $"'R{i - 1}'")));

        Bounded(() => Doubling("'int'").FindFaults(Doubling("'null'"))).Count.ShouldBe(SchemaLimits.FaultsMax);
        Doubling("'null'").Find("")!.Check([]).ShouldNotBeNull().Problem.ShouldContain("no bytes");
    }

    [Fact]
    public void Endless_payloads_are_refused()
    {
        byte[] hugeCount = Convert.FromHexString("feffffffffffffff7f00");

        TypeOf("{'type':'array','items':'null'}").Check(hugeCount).ShouldNotBeNull().Problem.ShouldContain("no bytes");
        TypeOf(RecordOf("R", "'R'")).Check([]).ShouldNotBeNull().Problem.ShouldContain("levels");
        TypeOf(RecordOf("R", "['R','null']")).Check(new byte[1_000_000]).ShouldNotBeNull().Field.Length.ShouldBeLessThan(1_000);
    }

    [Fact]
    public void Aliases_that_read_one_value_twice_at_each_level_are_cut_off()
    {
        AvroSchema reader = Parse(
            "{'type':'record','name':'R','fields':[{'name':'f0','type':['R','null']},{'name':'b','aliases':['f0'],'type':['R','null']}]}");

        Bounded(() => TypeOf(RecordOf("R", "['R','null']")).CheckRead([.. new byte[100], 2], reader)).ShouldNotBeNull().Problem.ShouldContain("work");
    }

    [Fact]
    public void Encoding_ends_for_endless_defaults_and_for_branches_that_all_fail_late()
    {
        PayloadType endless = TypeOf("{'type':'record','name':'R','fields':[{'name':'r','type':'R','default':{}}]}");
        PayloadType twins = TypeOf(RecordOf("A", $"['A',{RecordOf("B", "['A','B']")}]"));
        string deep = string.Concat(Enumerable.Repeat("{'f0':", 60)) + "1" + new string('}', 60);

        Refusal(() => endless.Encode("{}")).ShouldStartWith("$.r:");
        Refusal(() => twins.Encode(deep)).ShouldContain("too much work");
    }

    private static string Refusal(Func<object> action) => Bounded(() => Should.Throw<InvalidDataException>(action).Message);

    private static T Bounded<T>(Func<T> action, int mebibytes = 128)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        T result = action();
        ((GC.GetAllocatedBytesForCurrentThread() - before) >> 20).ShouldBeLessThan(mebibytes);
        return result;
    }
}
