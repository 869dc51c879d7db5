using System.Net;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Tests.Security;

/// <summary>The meaning of ACLs. The recordings of Apache Kafka show the usual cases.</summary>
public sealed class AclTests
{
    private static readonly IPAddress Here = IPAddress.Parse("10.1.2.3");

    [Fact]
    public void Index_agrees_with_going_through_all_ACLs()
    {
        Random random = new(14);
        string[] names = ["*", "a", "ab", "abc", "b", "*a"];
        for (int round = 0; round < 3000; round++)
        {
            Acl[] acls = [.. Enumerable.Range(0, random.Next(12)).Select(_ => new Acl(
                Pick(ResourceType.Topic, ResourceType.Topic, ResourceType.Group), Pick(names), Pick(PatternType.Literal, PatternType.Prefixed),
                Pick("User:alice", "User:*", "User:bob", "Group:alice"), Pick("*", "*", "10.1.2.3", "10.1.2.4"), (AclOperation)random.Next(2, 13),
                Pick(AclPermission.Allow, AclPermission.Allow, AclPermission.Deny)))];
            Grants grants = new AclIndex(acls).Of("alice", Here);

            foreach ((string name, AclOperation operation) in names.SelectMany(n => Enumerable.Range(3, 10).Select(o => (n, (AclOperation)o))))
            {
                ((grants.On(ResourceType.Topic, name) & Operations.Bit(operation)) != 0).ShouldBe(IsGranted(acls, name, operation));
            }
            grants.HasAnywhere(ResourceType.Topic, AclOperation.Write)
                .ShouldBe(names.Concat(names.Select(n => n + "z")).Append("z").Any(name => IsGranted(acls, name, AclOperation.Write)));
        }

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    [Fact]
    public void Rules_that_change_one_by_one_grant_the_same_as_rules_that_are_read_at_once()
    {
        Random random = new(15);
        string[] names = [.. Enumerable.Range(0, 30).Select(n => $"{n}")];
        (AccessRules rules, List<Acl> present) = (AccessRules.None, []);
        for (int round = 0; round < 1500; round++)
        {
            RuleChanges changes = new();
            Acl acl = new(
                Pick(ResourceType.Topic, ResourceType.Group), Pick(names), Pick(PatternType.Literal, PatternType.Prefixed), "User:alice",
                Pick("*", "10.0.0.0/8"), Pick(AclOperation.Read, AclOperation.Write), Pick(AclPermission.Allow, AclPermission.Deny));
            if (present.Count > 0 && random.Next(10) < (round / 150 % 2 == 0 ? 1 : 9))
            {
                changes.Remove(acl = Pick([.. present]));
                present.Remove(acl);
            }
            else
            {
                changes.Put(acl);
                present = [.. present.Union([acl])];
            }

            rules = rules.Apply(changes);

            rules.Acls.All.ShouldBe(present);
            (Grants stepped, Grants whole) = (rules.Acls.Of("alice", Here), new AclIndex(present).Of("alice", Here));
            names.Select(name => stepped.On(ResourceType.Topic, name)).ShouldBe(names.Select(name => whole.On(ResourceType.Topic, name)));
        }

        T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
    }

    [Theory]
    [InlineData(1)]
    [InlineData(int.MaxValue)]
    public void Ten_times_the_ACLs_cost_about_ten_times_as_much_to_add(int users)
    {
        Cost(3000).ShouldBeLessThan(Cost(300) * 14, "Trees and layers grow with the logarithm.");

        long Cost(int count) => Allocations.Of(() => _ = Enumerable.Range(0, count).Aggregate(AccessRules.None, (rules, number) =>
        {
            RuleChanges changes = new();
            changes.Put(SecuredRig.Allow($"user{number % users}", AclOperation.Read, ResourceType.Topic, $"t{number}"));
            return rules.Apply(changes);
        }));
    }

    [Theory]
    [InlineData("::1", "0:0:0:0:0:0:0:1", true)]
    [InlineData("::ffff:10.1.2.3", "10.1.2.3", true)]
    [InlineData("fe80::1%3", "FE80::1", true)]
    [InlineData("10.1.2.3", "10.0.0.0/8", true)]
    [InlineData("11.1.2.3", "10.0.0.0/8", false)]
    [InlineData("2001:db8::7", "2001:db8::/32", true)]
    [InlineData("127.0.0.1", "localhost", false)]
    public void Denial_applies_however_the_address_is_written(string client, string host, bool isDenied)
    {
        Acl allowed = SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, "t");

        Grants grants = new AclIndex([allowed, allowed with { Host = host, Permission = AclPermission.Deny }])
            .Of("alice", IPAddress.Parse(client).Unmapped());

        ((grants.On(ResourceType.Topic, "t") & Operations.Bit(AclOperation.Read)) == 0).ShouldBe(isDenied);
    }

    [Fact]
    public async Task Check_allocates_nothing()
    {
        await using AccessControl access = TestAccess.Create(new SecurityOptions());
        Acl prefixed = SecuredRig.Allow("alice", AclOperation.Write, ResourceType.Topic, "shop.") with { Pattern = PatternType.Prefixed };
        await access.Rules.ChangeAsync((_, changes) => changes.Put(prefixed), CancellationToken.None);
        Caller caller = new(access, new Login("alice", LoginMethod.Token), new Origin(FrontEnd.Kafka, Here, "app"));
        Produce().ShouldBeTrue();

        Allocations.Of(() => Produce()).ShouldBe(0);
        bool Produce() => caller.WithClientId("app").Check(Right.Produce, "shop.orders") && caller.Charge(QuotaKind.ProducedBytes, 1).Ticks == 0;
    }

    private static bool IsGranted(Acl[] acls, string topic, AclOperation operation)
    {
        Acl[] mine = [.. acls.Where(a => a is { Type: ResourceType.Topic, Principal: "User:alice" or "User:*", Host: "*" or "10.1.2.3" }
            && (a.Pattern == PatternType.Prefixed ? topic.StartsWith(a.Name, StringComparison.Ordinal) : a.Name == "*" || a.Name == topic))];
        AclOperation[] enough = operation switch
        {
            AclOperation.Describe => [AclOperation.Read, AclOperation.Write, AclOperation.Delete, AclOperation.Alter],
            AclOperation.DescribeConfigs => [AclOperation.AlterConfigs],
            _ => [],
        };
        return !mine.Any(a => a.Permission == AclPermission.Deny && (a.Operation == operation || a.Operation == AclOperation.All))
            && mine.Any(a => a.Permission == AclPermission.Allow && enough.Append(operation).Append(AclOperation.All).Contains(a.Operation));
    }
}
