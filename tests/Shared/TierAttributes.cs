using System.Reflection;
using Xunit.v3;

namespace StreamHouse.SharedTesting;

/// <summary>An integration test that <c>./test.sh</c> runs. In the other suites of that tier, a test without an attribute is quick.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class QuickAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "quick")];
}

/// <summary>A test that <c>./test.sh --full</c> adds. It needs another program, the real clock, or much processor time.</summary>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class FullAttribute : Attribute, ITraitAttribute
{
    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "full")];
}

/// <summary>A test that only <c>./test.sh --long</c> runs.</summary>
/// <param name="reason">Why CI does not run it.</param>
[AttributeUsage(AttributeTargets.Class | AttributeTargets.Method)]
internal sealed class LongAttribute(string reason) : BeforeAfterTestAttribute, ITraitAttribute
{
    public string Reason => reason;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("tier", "long")];

    // Other runners than ./test.sh do not filter by the trait. STREAMHOUSE_TEST_ALL=1 lets them run these tests, with few rounds.
    public override void Before(MethodInfo methodUnderTest, IXunitTest test) => Assert.SkipUnless(
        Tier.IsLong || Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_ALL") == "1", $"{Reason} ./test.sh --long runs it.");
}
