using System.Globalization;
using System.Text.RegularExpressions;
using StreamHouse.FrontEnds.Http;
using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Fleet;

public sealed class LoadBalancerGuideTests
{
    [Theory]
    [InlineData("haproxy", @"timeout check (\d+)s")]
    [InlineData("yaml", @"readinessProbe: .*timeoutSeconds: (\d+)")]
    public void A_probe_waits_longer_than_the_check_of_the_server(string language, string seconds)
    {
        Match timeout = Regex.Match(GuidePages.BlocksOf(LoadBalancer.Page).Single(b => b.Language == language).Text, seconds);

        timeout.Success.ShouldBeTrue("Without a timeout, the probe waits for one second.");
        double.Parse(timeout.Groups[1].Value, CultureInfo.InvariantCulture).ShouldBeGreaterThan(new HttpApiOptions().HealthCheckTimeout.TotalSeconds);
    }
}
