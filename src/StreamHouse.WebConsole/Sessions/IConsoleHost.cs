using Microsoft.AspNetCore.Http;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Sessions;

/// <summary>What the console needs from the server that hosts it, besides the public API: logins, a shared key, and how it is set up.</summary>
public interface IConsoleHost
{
    /// <summary>The server's version.</summary>
    string Version { get; }

    /// <summary>Whether people can log in. Otherwise everybody may do everything.</summary>
    bool HasLogins { get; }

    /// <summary>Whether a token is accepted instead of a password.</summary>
    bool AcceptsTokens { get; }

    /// <summary>Whether the server is part of a Raft cluster.</summary>
    bool HasNodes { get; }

    /// <summary>Whether the server runs alone. Only such a server has topics of the durability local.</summary>
    bool IsAlone { get; }

    /// <summary>Whether the server has failed to confirm its view of the cluster for some seconds.</summary>
    bool IsViewOld { get; }

    /// <summary>Whether some servers hold replicas, which quorum topics need.</summary>
    bool HasReplicas { get; }

    /// <summary>Whether the objects are in a bucket. Otherwise they are on the servers' disks, and nobody bills them.</summary>
    bool HasBucket { get; }

    /// <summary>The topic that holds this server's audit log.</summary>
    string AuditTopic { get; }

    /// <summary>32 secret bytes that are the same on all servers of the cluster.</summary>
    ReadOnlyMemory<byte> SharedKey { get; }

    /// <summary>Checks a password, or a token if <paramref name="user"/> is null.</summary>
    /// <returns>The proof of the login, for <see cref="AdmitAsync"/> on any server. The browser must not be able to read it.</returns>
    /// <exception cref="UnauthorizedAccessException">The login is refused. The message is for the person.</exception>
    Task<string> LogInAsync(HttpContext context, string? user, string secret);

    /// <summary>Ends a login on all servers. Returns false if the metadata did not confirm that.</summary>
    Task<bool> TryLogOutAsync(string proof);

    /// <summary>Finds out who sends a request: by the proof of an earlier login, or else as the HTTP API does.</summary>
    /// <returns>Null if the person must log in first.</returns>
    Task<IConsoleUser?> AdmitAsync(HttpContext context, string? proof);
}

/// <summary>A person at a browser's address.</summary>
public interface IConsoleUser
{
    /// <summary>The user's name. Null without a login.</summary>
    string? Name { get; }

    /// <summary>Whether the login has expired, the password has changed, or the user was removed.</summary>
    bool HasEnded { get; }

    /// <summary>Whether the server would allow an operation now.</summary>
    bool May(AccessOperation operation, AccessResource resource, string name);

    /// <summary>Whether the server would allow an operation on at least one resource of a kind.</summary>
    bool MayAny(AccessOperation operation, AccessResource resource);

    /// <summary>Checks the user's present password.</summary>
    /// <exception cref="StreamHouseException">It is wrong, or there were too many attempts.</exception>
    Task ConfirmPasswordAsync(string password, CancellationToken ct);

    /// <summary>Creates a client that acts as this user, from the browser's address.</summary>
    StreamHouseClient CreateClient();
}
