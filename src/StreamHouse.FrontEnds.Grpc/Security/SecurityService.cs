using Grpc.Core;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.FrontEnds.Grpc.Security;

/// <summary>Serves <c>streamhouse.v1.SecurityService</c>.</summary>
internal sealed class SecurityService : Rpc.V1.SecurityService.SecurityServiceBase
{
    public override Task<WhoAmIResponse> WhoAmI(WhoAmIRequest request, ServerCallContext context)
    {
        Caller caller = context.Caller();
        return Task.FromResult(new WhoAmIResponse
        {
            User = caller.Login.User,
            Login = caller.Login.Method.ToString().ToLowerInvariant(),
            IsSuperUser = caller.IsSuper,
            HasLogins = caller.Access.HasLogins,
        });
    }

    public override Task<ListUsersResponse> ListUsers(ListUsersRequest request, ServerCallContext context)
    {
        AccessControl access = context.Caller().Access;
        ListUsersResponse response = new();
        response.Users.AddRange(Rules(context).ListUsers().Values.OrderBy(u => u.Name, StringComparer.Ordinal).Select(
            user => new ListUsersResponse.Types.User
            {
                Name = user.Name,
                Mechanisms = { user.Credentials.Select(c => c.Mechanism.SaslName()) },
                IsSuperUser = access.IsSuper(new Login(user.Name, LoginMethod.Password), access.Rules.Current),
            }));
        return Task.FromResult(response);
    }

    public override async Task<AddUserResponse> AddUser(AddUserRequest request, ServerCallContext context)
    {
        await Rules(context).AddUserAsync(request.Name, request.Password, context.CancellationToken);
        return new AddUserResponse();
    }

    public override async Task<ChangePasswordResponse> ChangePassword(ChangePasswordRequest request, ServerCallContext context)
    {
        await Rules(context).ChangePasswordAsync(request.Name, request.Password, context.CancellationToken);
        return new ChangePasswordResponse();
    }

    public override async Task<RemoveUserResponse> RemoveUser(RemoveUserRequest request, ServerCallContext context)
    {
        await Rules(context).RemoveUserAsync(request.Name, context.CancellationToken);
        return new RemoveUserResponse();
    }

    public override Task<ListAclsResponse> ListAcls(ListAclsRequest request, ServerCallContext context) => Task.FromResult(new ListAclsResponse
    {
        Acls =
        {
            Rules(context).ListAcls().OrderBy(a => a.Principal, StringComparer.Ordinal).ThenBy(a => a.Type)
                .ThenBy(a => a.Name, StringComparer.Ordinal).ThenBy(a => a.Operation).Select(Write),
        },
    });

    public override async Task<AddAclsResponse> AddAcls(AddAclsRequest request, ServerCallContext context)
    {
        foreach (AclEntry acl in request.Acls)
        {
            Acl.ThrowIfNoHost(acl.Host);
        }
        await Rules(context).AddAclsAsync([.. request.Acls.Select(Read)], context.CancellationToken);
        return new AddAclsResponse();
    }

    public override async Task<RemoveAclsResponse> RemoveAcls(RemoveAclsRequest request, ServerCallContext context)
    {
        HashSet<Acl> named = [.. request.Acls.Select(Read)];
        IReadOnlyList<Acl> removed = await Rules(context).RemoveAclsAsync(named.Contains, context.CancellationToken);
        return new RemoveAclsResponse { Removed = { removed.Select(Write) } };
    }

    public override Task<ListQuotasResponse> ListQuotas(ListQuotasRequest request, ServerCallContext context)
    {
        ListQuotasResponse response = new();
        response.Entries.AddRange(Rules(context).ListQuotas().OrderBy(q => q.Entity.ToString(), StringComparer.Ordinal).Select(
            quota => new ListQuotasResponse.Types.Entry { Target = quota.Entity.ToMessage(), Values = { quota.Values.ToDictionary() } }));
        return Task.FromResult(response);
    }

    public override async Task<ChangeQuotasResponse> ChangeQuotas(ChangeQuotasRequest request, ServerCallContext context)
    {
        Dictionary<string, double?> values = request.Unset.Distinct().ToDictionary(name => name, _ => (double?)null);
        foreach ((string name, double value) in request.Set)
        {
            values[name] = value;
        }
        QuotaTarget target = request.Target ?? new QuotaTarget();
        QuotaEntity entity = new(target.HasUser ? target.User : null, target.HasClientId ? target.ClientId : null, target.HasIp ? target.Ip : null);
        await Rules(context).ChangeQuotasAsync(entity, values, context.CancellationToken);
        return new ChangeQuotasResponse();
    }

    private static CheckedRules Rules(ServerCallContext context) => new(context.Caller());

    // A number that is too large for its enum must stay invalid.
    private static Acl Read(AclEntry acl) => new(
        (ResourceType)sbyte.CreateSaturating((int)acl.Resource), acl.Name, acl.IsPrefix ? PatternType.Prefixed : PatternType.Literal, acl.Principal,
        acl.Host, (AclOperation)sbyte.CreateSaturating((int)acl.Operation), acl.IsDenial ? AclPermission.Deny : AclPermission.Allow);

    private static AclEntry Write(Acl acl) => new()
    {
        Principal = acl.Principal,
        Operation = (AclEntry.Types.Operation)acl.Operation,
        Resource = (AclEntry.Types.Resource)acl.Type,
        Name = acl.Name,
        IsPrefix = acl.Pattern == PatternType.Prefixed,
        Host = acl.Host,
        IsDenial = acl.Permission == AclPermission.Deny,
    };
}
