using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Json.JsonSchemas;

namespace StreamHouse.Schemas.Tests.Json;

[Full]
public sealed class JsonLimitTests
{
    private static readonly Dictionary<string, Func<string>> Refused = new()
    {
        ["depth"] = () => string.Concat(Enumerable.Repeat("{'not':", 100_000)) + "{}" + new string('}', 100_000),
        ["longer than"] = () => Chain(20_000, next => next, "{}"),
        ["subschemas"] = () => "{'allOf':[" + Many(300_000, _ => "{}") + "]}",
        ["written out"] = () => "{'pattern':'(((){1000}){1000}){1000}'}",
        ["nested"] = () => "{'pattern':'" + new string('(', 100_000) + "'}",
        ["addresses"] = () => "{'$id':'http://example.com/" + new string('a', 30_000) + "/','allOf':[" + Many(20_000, i => $"{{'$id':'{i}'}}") + "]}",
    };

    public static TheoryData<string> Reasons => [.. Refused.Keys];

    [Theory]
    [MemberData(nameof(Reasons))]
    public void An_excessive_schema_is_refused_quickly(string reason)
    {
        string text = Refused[reason]();
        Bounded(() => Should.Throw<InvalidDataException>(() => Parse(text))).Message.ShouldContain(reason);
    }

    [Fact]
    public void A_large_schema_is_parsed_and_compared()
    {
        static string Large(string last) => "{'properties':{" + Many(10_000, i => $"'p{i}':{{'$ref':'#/definitions/d{i}'}}") + "},'definitions':{"
            + Many(10_000, i => $"'d{i}':{{'type':'{(i == 9_999 ? last : "string")}'}}") + "}}";

        ParsedSchema integers = Bounded(() => Parse(Large("integer"))), numbers = Parse(Large("number"));
        Bounded(() => numbers.FindFaults(integers)).ShouldBeEmpty();
        Bounded(() => integers.FindFaults(numbers)).ShouldHaveSingleItem().Rule.ShouldBe("TYPE_NARROWED");
    }

    [Fact]
    public void A_union_of_a_hundred_events_can_grow()
    {
        static ParsedSchema Events(int count) =>
            Parse("{'oneOf':[" + Many(count, i => $"{{'type':'object','required':['kind'],'properties':{{'kind':{{'const':{i}}}}}}}") + "]}");

        Bounded(() => Events(101).FindFaults(Events(100))).ShouldBeEmpty();
        Events(100).Check("{'kind':99}").ShouldBeNull();
    }

    [Fact]
    public void Doubling_references_end_within_the_budget()
    {
        ParsedSchema Doubling(string type) => Parse(Chain(40, next => $"{{'allOf':[{next},{next}]}}", $"{{'type':'{type}'}}"));
        Bounded(() => Doubling("number").Check("1")).ShouldNotBeNull().Problem.ShouldContain("too many steps");
        Bounded(() => Doubling("number").FindFaults(Doubling("integer"))).ShouldBeEmpty();
    }

    [Fact]
    public void A_comparison_of_too_many_cases_is_a_fault()
    {
        ParsedSchema writer = Parse("{'allOf':[" + Many(40, i => $"{{'anyOf':[{{'required':['a{i}']}},{{'required':['b{i}']}}]}}") + "]}");
        Bounded(() => Parse("{'required':['c']}").FindFaults(writer)).ShouldHaveSingleItem().Rule.ShouldBe("SCHEMA_TOO_COMPLEX");
    }

    [Fact]
    public void Long_chains_do_not_overflow_the_stack()
    {
        static ParsedSchema Deep(string type) => Parse(Chain(5_000, next => $"{{'properties':{{'a':{next}}}}}", $"{{'type':'{type}'}}"));
        Bounded(() => Deep("number").FindFaults(Deep("number"))).ShouldBeEmpty();
        Bounded(() => Deep("number").FindFaults(Deep("integer"))).ShouldHaveSingleItem().Rule.ShouldBe("SCHEMA_TOO_COMPLEX");

        string nested = new string('[', 64) + new string(']', 64);
        Bounded(() =>
            Parse(Chain(90, next => next, "{'items':{'$ref':'#'}}")).Check(nested)).ShouldNotBeNull().Problem.ShouldContain("too many steps");
        Bounded(() => Parse("{'items':{'$ref':'#'}}").Check(nested)).ShouldBeNull();
        Bounded(() => Parse("{}").Check(new string('[', 1_000_000))).ShouldNotBeNull().Problem.ShouldContain("depth of 64 has been exceeded");
    }

    [Theory]
    [InlineData("^(a+)+$", "does not match")]
    [InlineData("(a|aa)*b", "does not match")]
    [InlineData("(?=.*b)", "too many steps")]
    [InlineData("a{0,5000}b", "too many steps")]
    public void A_pattern_cannot_run_away(string pattern, string problem) =>
        Bounded(() => Parse($"{{'pattern':'{pattern}'}}").Check($"'{new string('a', 100_000)}!'")).ShouldNotBeNull().Problem.ShouldContain(problem);

    [Fact]
    public void Wide_payloads_take_linear_work()
    {
        string list = $"[{Many(100_000, i => $"{i}")}]", map = "{" + Many(50_000, i => $"'p{i}':1") + "}";
        Bounded(() => Parse("{'uniqueItems':true,'items':{'multipleOf':1}}").Check(list)).ShouldBeNull();
        Bounded(() => Parse("{'required':[" + Many(50_000, i => $"'p{i}'") + "]}").Check(map)).ShouldBeNull();
    }

    private static string Chain(int length, Func<string, string> link, string last) => "{'$ref':'#/definitions/0','definitions':{"
        + Many(length, i => $"'{i}':{link($"{{'$ref':'#/definitions/{i + 1}'}}")}") + $",'{length}':{last}}}}}";

    /// <summary>Runs on a third of the stack that a thread of the pool has, and limits processor time and allocations.</summary>
    private static T Bounded<T>(Func<T> work)
    {
        Task<(T, TimeSpan, long)> task = new(() =>
        {
            TimeSpan start = ThreadTime.Now;
            return (work(), ThreadTime.Now - start, GC.GetAllocatedBytesForCurrentThread());
        });
        Thread thread = new(task.RunSynchronously, 512 * 1024);
        thread.Start();
        thread.Join();
        (T result, TimeSpan time, long bytes) = task.GetAwaiter().GetResult();
        TestContext.Current.TestOutputHelper!.WriteLine($"{time.TotalMilliseconds:F0} ms, {bytes >> 20} MiB");
        time.ShouldBeLessThan(TimeSpan.FromSeconds(2));
        bytes.ShouldBeLessThan(400 << 20);
        return result;
    }
}
