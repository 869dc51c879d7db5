using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Users;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Security;

public sealed class ScramTests
{
    private static readonly JsonElement[] Recorded =
        [.. JsonElement.Parse(File.ReadAllText(Repository.PathOf("tests/StreamHouse.Tests/Security/scram.json"))).EnumerateArray()];

    private static readonly ScramCredential Alice = ScramCredential.FromPassword(ScramMechanism.Sha256, "alice-secret");

    [Fact]
    public void Messages_are_those_of_Apache_Kafka()
    {
        Recorded.Length.ShouldBe(6);
        foreach (JsonElement login in Recorded)
        {
            ScramCredential stored = new(
                Text("mechanism") == "SCRAM-SHA-256" ? ScramMechanism.Sha256 : ScramMechanism.Sha512, login.GetProperty("iterations").GetInt32(),
                Bytes("salt"), Bytes("stored_key"), Bytes("server_key"));
            string serverNonce = Text("server_first").Split(',')[0][Text("client_first").Split(',')[3].Length..];

            ScramServer server = ScramServer.Begin(Text("client_first"), _ => stored, serverNonce).ShouldNotBeNull();

            (server.User, server.ServerFirst).ShouldBe((Text("user"), Text("server_first")));
            (server.Finish(Text("client_final")) ?? "closed").ShouldBe(Text("server_final"));
            stored.Accepts(Text("password")).ShouldBe(Text("server_final") != "closed");

            string Text(string name) => login.GetProperty(name).GetString()!;
            byte[] Bytes(string name) => Convert.FromBase64String(Text(name));
        }
    }

    [Theory]
    [InlineData("n,,n=a=2Cb=3D2C,r=x-1", "a,b=2C")]
    [InlineData("y,a=jörg,n=jörg,r=x,tokenauth=false", "jörg")]
    [InlineData("p=tls-unique,,n=alice,r=x", null)]
    [InlineData("n,,m=needed,n=alice,r=x", null)]
    [InlineData("n,,n=a=b,r=x", null)]
    [InlineData("n,,n=,r=x", null)]
    [InlineData("n,,n=alice,r=", null)]
    [InlineData("n,,n=alice,r=x\n", null)]
    public void First_message_names_the_user_or_is_refused(string message, string? user) =>
        (ScramServer.Begin(message, _ => Alice, "s")?.User).ShouldBe(user);

    [Fact]
    public void Proof_counts_only_for_its_own_exchange()
    {
        ScramServer first = Begin("n,,n=alice,r=c", "one");
        string proof = SaslClient.Prove("SCRAM-SHA-256", "n=alice,r=c", first.ServerFirst, "alice-secret");

        first.Finish(proof).ShouldNotBeNull();
        Begin("n,,n=alice,r=c", "two").Finish(proof).ShouldBeNull("a replay");
        Begin("n,,n=alice,r=c", "two").Finish(proof.Replace("r=cone", "r=ctwo", StringComparison.Ordinal))
            .ShouldBeNull("a replay with the new nonce");
        Begin("y,,n=alice,r=c", "one").Finish(proof).ShouldBeNull("a changed header");

        static ScramServer Begin(string message, string nonce) => ScramServer.Begin(message, _ => Alice, nonce)!;
    }

    [Fact]
    public void Decoy_has_the_iterations_and_the_kind_of_salt_that_real_users_have()
    {
        ScramCredential ofJava = ScramCredential.FromSalted(ScramMechanism.Sha256, 8192, "1f3kq9z0b7c2m5x8v4n6w0r2t"u8.ToArray(), [1]);

        ScramCredential decoy = ScramCredential.Decoy(ScramMechanism.Sha256, "nobody", ClusterSecret.Create(), [ofJava]);

        decoy.Iterations.ShouldBe(8192);
        Encoding.ASCII.GetString(decoy.Salt).ShouldMatch("^[0-9a-z]{25}$");
    }

    [Fact]
    public void Stored_keys_are_not_enough_to_log_in()
    {
        ScramServer server = ScramServer.Begin("n,,n=alice,r=c", _ => Alice, "s")!;
        byte[] signature = HMACSHA256.HashData(Alice.StoredKey, Encoding.UTF8.GetBytes($"n=alice,r=c,{server.ServerFirst},c=biws,r=cs"));

        server.Finish($"c=biws,r=cs,p={Convert.ToBase64String([.. signature.Zip(Alice.StoredKey, (a, b) => (byte)(a ^ b))])}").ShouldBeNull();
    }
}
