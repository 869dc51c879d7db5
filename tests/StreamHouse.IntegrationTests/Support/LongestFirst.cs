using StreamHouse.IntegrationTests.Support;
using Xunit.Sdk;
using Xunit.v3;

[assembly: TestCollectionOrderer(typeof(LongestFirst))]

namespace StreamHouse.IntegrationTests.Support;

/// <summary>Starts the longest collections first. Otherwise one of them would run alone at the end.</summary>
public sealed class LongestFirst : ITestCollectionOrderer
{
    private static readonly string[] Longest =
    [
        nameof(Browser.BrowserTests), $".{nameof(Guides.GuideTests)}", nameof(Packaging.InstallTests), nameof(Releases.ReleaseDataTests),
        $".{nameof(Audits.CrashAuditTests)}", nameof(Objects.AzureServerTests), nameof(Transactions.ExactlyOnceTests), ".Fleet.", ".Kafka.",
    ];

    public IReadOnlyCollection<TTestCollection> OrderTestCollections<TTestCollection>(IReadOnlyCollection<TTestCollection> testCollections)
        where TTestCollection : ITestCollection =>
        [.. testCollections.OrderBy(c => Rank(c.TestCollectionDisplayName)).ThenBy(c => c.TestCollectionDisplayName, StringComparer.Ordinal)];

    private static int Rank(string collection) => Longest.TakeWhile(name => !collection.Contains(name, StringComparison.Ordinal)).Count();
}
