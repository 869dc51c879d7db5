namespace StreamHouse.IntegrationTests.Audits;

/// <summary>These tests load the whole machine or have limits on time, so they run one after another and without other tests.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class AuditSuite
{
    public const string Name = "Audits";
}
