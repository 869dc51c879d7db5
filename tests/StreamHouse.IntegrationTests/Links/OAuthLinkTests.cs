using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Links;
using StreamHouse.Links.Logins;
using StreamHouse.Links.Settings;
using StreamHouse.Tests.Client.Schemas;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Links;

/// <summary>Links log in to a StreamHouse server with tokens.</summary>
public sealed class OAuthLinkTests : FolderTest
{
    private const string Secret = "a:b+ü";

    [Fact]
    public async Task A_mirror_copies_with_tokens_of_a_provider_and_replaces_them()
    {
        using TestIssuer issuer = new();
        int issued = 0;
        await using WebApplication provider = await MockHttp.StartAsync(async context =>
        {
            IFormCollection form = await context.Request.ReadFormAsync(context.RequestAborted);
            $"{form["grant_type"]}, {form["scope"]}, {form["audience"]}".ShouldBe("client_credentials, kafka read, https://kafka");
            context.Request.Headers.Authorization.ToString().ShouldBe($"Basic {Convert.ToBase64String("mirror:a%3Ab%2B%C3%BC"u8)}");
            Interlocked.Increment(ref issued);
            await context.Response.WriteAsync($$"""{"access_token":"{{issuer.Issue("mirror")}}","expires_in":"2"}""", context.RequestAborted);
        });
        await using LinkSite source = await StartSourceAsync(issuer);
        await using LinkSite site = await LinkSite.StartAsync(
            $"Links:east:Address={source.Kafka}", $"Links:east:TokenUrl={provider.Urls.Single()}", "Links:east:TokenScope=kafka read",
            "Links:east:TokenAudience=https://kafka", "Links:east:User=mirror", $"Links:east:Password={Secret}");
        await site.Mirrors.CreateAsync(new("east") { Topic = "orders" }, Ct);

        await Eventually.ValueAsync(() => Task.FromResult(Volatile.Read(ref issued)), count => count >= 3);
        await using var producer = source.Client.CreateProducer();
        await producer.SendAsync("orders", "key", "value");

        await site.AwaitMirrorAsync("orders", mirror => mirror.Partitions.Sum(partition => partition.Offset) == 1);
        site.Log.All.ShouldAllBe(line => !line.Contains(Secret) && !line.Contains("eyJ"));
    }

    [Fact]
    public async Task A_token_in_a_file_is_read_again_for_each_login()
    {
        using TestIssuer issuer = new();
        await using LinkSite source = await StartSourceAsync(issuer);
        string file = Path.Combine(Folder, "token");
        await File.WriteAllTextAsync(file, issuer.Issue("mirror") + "\r\n", Ct);
        using KafkaLink link = source.Link(new() { Mechanism = SourceOptions.OAuth, PasswordPath = file, TokenExtensions = "pool=1" });
        int leader = (await link.DescribeAsync(["orders"], Ct)).Topics[0].Leaders[0].Broker;

        await File.WriteAllTextAsync(file, issuer.Issue("mirror", claims => claims["aud"] = "other"), Ct);

        (await Should.ThrowAsync<LinkException>(link.ConnectAsync(leader, Ct))).Message.ShouldContain("refused the login. Check the issuer");
    }

    [Fact]
    public async Task The_secret_goes_only_to_a_provider_with_a_trusted_certificate()
    {
        using TestAuthority authority = new(Folder, "authority") { Address = IPAddress.Loopback }, other = new(Folder, "other");
        (string path, string key) = authority.Issue("provider");
        using var certificate = X509Certificate2.CreateFromPemFile(path, key);
        await using WebApplication provider = await MockHttp.StartAsync(
            context => context.Response.WriteAsync("""{"access_token":"abc"}""", context.RequestAborted), certificate: certificate);
        SourceOptions good = new() { TokenUrl = provider.Urls.Single(), User = "mirror", Password = Secret, TlsAuthorityPath = authority.Path };
        SourceOptions misnamed = good with { TokenUrl = good.TokenUrl.Replace("127.0.0.1", "localhost") };

        (await TokenEndpoint.AskAsync(good)).Text.ShouldBe("abc");

        foreach (SourceOptions bad in new[] { good with { TlsAuthorityPath = other.Path }, good with { TlsAuthorityPath = "" }, misnamed })
        {
            (await Should.ThrowAsync<LinkException>(TokenEndpoint.AskAsync(bad))).Message.ShouldContain("not trusted");
        }
    }

    private async Task<LinkSite> StartSourceAsync(TestIssuer issuer)
    {
        await File.WriteAllTextAsync($"{Folder}/keys.json", issuer.Keys, Ct);
        LinkSite source = await LinkSite.StartAsync(
        [
            .. LinkSite.Logins, "Security:SessionLifetime=3s", $"Security:TokenKeys={Folder}/keys.json",
            $"Security:TokenIssuer={TestIssuer.Name}", $"Security:TokenAudience={TestIssuer.Audience}",
        ]);
        await source.CreateTopicAsync("orders");
        await source.Client.Security.AddAclsAsync([new("User:mirror", AccessOperation.All, AccessResource.Topic, "orders")]);
        return source;
    }
}
