using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.Server.ConsoleHosting;

/// <summary>Tells the console what to offer. It decides nothing: the API checks each call of the console's client again.</summary>
internal sealed class ConsoleUser(Caller caller, ConsoleConnections connections) : IConsoleUser
{
    public string? Name => caller.Login.Method == LoginMethod.None ? null : caller.Login.User;

    public bool HasEnded => caller.HasEnded || !caller.Access.Authenticator.IsCurrent(caller.Login);

    public bool May(AccessOperation operation, AccessResource resource, string name) => caller.May(RightOf(operation, resource), name);

    public bool MayAny(AccessOperation operation, AccessResource resource) => caller.MayAny(RightOf(operation, resource));

    public async Task ConfirmPasswordAsync(string password, CancellationToken ct)
    {
        try
        {
            await caller.Access.Authenticator.LogInWithPasswordAsync(caller.Origin, caller.Login.User, password, ct);
        }
        catch (BrokerException e)
        {
            throw new StreamHouseException(StreamHouseErrorCode.InvalidRequest, $"The present password was refused. {e.Message}");
        }
    }

    public StreamHouseClient CreateClient() => new(new StreamHouseClientOptions
    {
        Addresses = [connections.OwnAddress],
        ConnectCallback = connections.AreOwn ? connections.ConnectAsync : null,
        ConnectionsPerAddress = 1,
        ClientId = ConsoleHost.ClientId,
        Login = new LoginOptions { Token = caller.Access.Passes.Issue(caller.Login, caller.Origin.Address) },

        // The pass goes only to this cluster's servers, and has TLS on its way to another one.
        AllowClearTextLogin = true,
    });

    // Both sets of enums have Kafka's numbers.
    private static Right RightOf(AccessOperation operation, AccessResource resource) => (resource, operation) switch
    {
        (AccessResource.Topic, AccessOperation.Create) => RightTo.CreateTopic,
        (AccessResource.Topic, AccessOperation.Delete) => RightTo.DeleteTopic,
        _ => new Right((ResourceType)resource, (AclOperation)operation),
    };
}
