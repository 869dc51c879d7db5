namespace StreamHouse.SharedTesting;

/// <summary>The running test. A project imports its members with a static using.</summary>
internal static class CurrentTest
{
    public static CancellationToken Ct => TestContext.Current.CancellationToken;
}
