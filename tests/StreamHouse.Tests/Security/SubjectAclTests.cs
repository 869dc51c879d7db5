using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.Contracts.Security;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Security;

public sealed class SubjectAclTests : IAsyncLifetime
{
    private static readonly Right[] Rights = [Right.ReadSubject, Right.WriteSubject, Right.DeleteSubject, Right.AlterSubjectSettings];
    private static readonly Acl OnSubject = SecuredRig.Allow("alice", AclOperation.Write, ResourceType.Subject, "orders");

    private SecuredRig _rig = null!;

    public async ValueTask InitializeAsync() => _rig = await SecuredRig.StartAsync();

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Each_operation_grants_its_rights_on_the_subject_and_nothing_else()
    {
        Dictionary<AclOperation, Right[]> expected = new()
        {
            [AclOperation.Describe] = [Right.ReadSubject],
            [AclOperation.Read] = [Right.ReadSubject],
            [AclOperation.Write] = [Right.ReadSubject, Right.WriteSubject],
            [AclOperation.Delete] = [Right.ReadSubject, Right.DeleteSubject],
            [AclOperation.AlterConfigs] = [Right.AlterSubjectSettings],
            [AclOperation.All] = Rights,
        };
        Caller alice = _rig.CallerOf("alice");
        foreach ((AclOperation operation, Right[] rights) in expected)
        {
            await _rig.SetAclsAsync(OnSubject with { Operation = operation });

            Rights.Where(right => alice.May(right, "orders")).ShouldBe(rights);
            Rights.Where(alice.MayAny).ShouldBe(rights);
            Rights.ShouldAllBe(right => !alice.May(right, "orders2"));
            Grants.Types.Where(type => alice.Granted(type, "orders") != 0).ShouldBe([ResourceType.Subject]);
        }
    }

    [Fact]
    public async Task Acls_of_other_types_grant_nothing_on_a_subject()
    {
        Caller alice = _rig.CallerOf("alice");
        foreach (ResourceType type in Grants.Types.Except([ResourceType.Subject]))
        {
            await _rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.All, type, "*"));

            Grants.Types.Where(other => alice.Granted(other, "orders") != 0).ShouldBe([type]);
        }
    }

    [Fact]
    public async Task Client_adds_lists_and_removes_them_with_prefixes_and_denials()
    {
        SecurityAdmin security = _rig.ClientOf("admin").Security;
        AccessRule[] rules =
        [
            new("User:alice", AccessOperation.Write, AccessResource.Subject, "a/b <ü> ") { IsPrefix = true },
            new("User:alice", AccessOperation.All, AccessResource.Subject, "a/b <ü> secret") { IsDenial = true },
            new("User:alice", AccessOperation.Describe, AccessResource.Subject, new string('é', 500)),
        ];
        Caller alice = _rig.CallerOf("alice");

        await security.AddAclsAsync(rules, Ct);
        await security.AddAclsAsync(rules, Ct);

        (await security.ListAclsAsync(Ct)).ShouldBe(rules);
        alice.May(Right.WriteSubject, "a/b <ü> open").ShouldBeTrue();
        alice.May(Right.ReadSubject, "a/b <ü> secret").ShouldBeFalse();
        await Eventually.TrueAsync(() => _rig.Audit.Count(line => line.GetProperty("action").GetString() == "add_acl") >= 3);
        _rig.Audit.Count(line => line.GetProperty("action").GetString() == "add_acl").ShouldBe(3);
        (await security.RemoveAclsAsync(rules, Ct)).ShouldBe(rules, ignoreOrder: true);
        alice.MayAny(Right.ReadSubject).ShouldBeFalse();
    }

    [Fact]
    public async Task Name_that_no_subject_can_have_is_refused()
    {
        SecurityAdmin security = _rig.ClientOf("admin").Security;
        foreach (string name in new[] { "", "a\nb", "a\u0085", new string('s', 501) })
        {
            AccessRule rule = new("User:alice", AccessOperation.Write, AccessResource.Subject, name);

            (await Should.ThrowAsync<StreamHouseException>(security.AddAclsAsync([rule], Ct))).Code.ShouldBe(StreamHouseErrorCode.InvalidRequest);
        }
        _rig.Rules.ListAcls().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(64, 0)]
    public async Task Kafka_neither_lists_nor_deletes_them(sbyte type, int matches)
    {
        await _rig.SetAclsAsync(OnSubject, OnSubject with { Type = ResourceType.Topic });
        RawClient admin = await _rig.ConnectAsync("admin");

        DescribeAclsResponse listed = await admin.CallAsync<DescribeAclsRequest, DescribeAclsResponse>(
            new()
            {
                ResourceTypeFilter = type, ResourceNameFilter = null, PatternTypeFilter = 1, PrincipalFilter = null, HostFilter = null,
                Operation = 1, PermissionType = 1,
            },
            3);
        DeleteAclsResponse deleted = await admin.CallAsync<DeleteAclsRequest, DeleteAclsResponse>(
            new()
            {
                Filters =
                [
                    new()
                    {
                        ResourceTypeFilter = type, ResourceNameFilter = null, PatternTypeFilter = 1, PrincipalFilter = null, HostFilter = null,
                        Operation = 1, PermissionType = 1,
                    },
                ],
            },
            3);

        listed.Resources.Select(r => (int)r.ResourceType).ShouldBe(Enumerable.Repeat(2, matches));
        deleted.FilterResults.Single().MatchingAcls.Select(a => (int)a.ResourceType).ShouldBe(Enumerable.Repeat(2, matches));
        _rig.Rules.ListAcls().ShouldContain(OnSubject);
    }

    [Fact]
    public async Task Kafka_cannot_create_them()
    {
        RawClient admin = await _rig.ConnectAsync("admin");

        CreateAclsResponse created = await admin.CallAsync<CreateAclsRequest, CreateAclsResponse>(new() { Creations = [Of(64), Of(2)] }, 3);

        created.Results.Select(r => r.ErrorCode).ShouldBe([KafkaErrorCode.InvalidRequest, KafkaErrorCode.None]);
        _rig.Rules.ListAcls().ShouldBe([OnSubject with { Type = ResourceType.Topic }]);

        static CreateAclsRequest.Creation Of(sbyte type) => new()
        {
            ResourceType = type, ResourceName = "orders", ResourcePatternType = 3, Principal = "User:alice", Host = "*", Operation = 4,
            PermissionType = 3,
        };
    }

    /// <summary>Earlier builds read ACLs from the member <c>acl</c>. They ignore and keep a document with another member.</summary>
    [Fact]
    public async Task They_are_stored_in_a_member_that_earlier_builds_do_not_read()
    {
        await _rig.Rules.AddAclsAsync([OnSubject], Ct);

        AccessDocuments stored = (await ((IAccessStore)_rig.Engine.Store).ReadAccessAsync(-1, takesChanges: false, Ct))!;

        JsonElement document = JsonElement.Parse(stored.ById[Rule.IdOf(OnSubject)]);
        document.EnumerateObject().Select(member => member.Name).ShouldBe(["subjectAcl", "isByHand"]);
        document.GetProperty("subjectAcl").GetRawText().ShouldBe(
            """{"type":64,"name":"orders","pattern":3,"principal":"User:alice","host":"*","operation":4,"permission":3}""");
        AccessRules.Read(stored).Acls.All.ShouldBe([OnSubject]);
    }
}
