using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

internal static class FleetSites
{
    /// <summary>Makes the site a server of a fleet. Unlike those of <see cref="TestFleet"/>, it can be embedded.</summary>
    public static TestSite InFleet(this TestSite site, S3Server s3, string database, string agent) => site.With(
        "Mode=Distributed", $"Cluster:AgentId={agent}", $"Postgres:Url={database}", $"S3:Bucket={s3.Bucket}", $"S3:EndpointUrl={s3.Endpoint}",
        "S3:AllowHttp=true", $"S3:AccessKeyId={s3.Options.AccessKeyId}", $"S3:SecretAccessKey={s3.Options.SecretAccessKey}");
}
