using Microsoft.AspNetCore.Components.Authorization;
using StreamHouse.Client;

namespace StreamHouse.WebConsole.Sessions;

/// <summary>One browser tab: its user, and the client that acts as that user.</summary>
public sealed class ConsoleSession(AuthenticationStateProvider authentication, IConsoleHost host, ConsoleOptions options) : IAsyncDisposable
{
    private IConsoleUser? _user;
    private StreamHouseClient? _client;
    private TaskCompletionSource? _shown;
    private bool _isClosed;

    /// <summary>The client. The server applies the user's rights and quotas to it, and records the browser's address.</summary>
    public StreamHouseClient Client
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isClosed && _client is null, this);
            return _client ??= User.CreateClient();
        }
    }

    /// <summary>The user's name. Null without a login.</summary>
    public string? UserName => User.Name;

    /// <summary>Whether the server refuses all changes from the console.</summary>
    public bool IsReadOnly => options.ReadOnly;

    /// <summary>Whether the person must log in again.</summary>
    public bool HasEnded => User.HasEnded;

    /// <summary>Whether the user may read the audit log.</summary>
    public bool MayReadAudit => May(AccessOperation.Read, AccessResource.Topic, host.AuditTopic);

    /// <summary>Whether the server is part of a Raft cluster, and the user may see its nodes.</summary>
    public bool MaySeeNodes => host.HasNodes && May(AccessOperation.Describe, AccessResource.Cluster);

    /// <summary>Completes when the tab is visible. Pages wait for it, so a tab in the background costs nothing.</summary>
    public Task WhenVisible => _shown?.Task ?? Task.CompletedTask;

    private IConsoleUser User => _user ?? throw new InvalidOperationException("The session has not started.");

    /// <summary>
    /// Whether the server would allow an operation. Pages offer only what it allows. In read-only mode it allows no change, and that includes
    /// <see cref="AccessOperation.Read"/> on a group, which commits offsets.
    /// </summary>
    public bool May(AccessOperation operation, AccessResource resource, string name = AccessRule.ClusterName) => User.May(operation, resource, name);

    /// <summary>Like <see cref="May"/>, for a name that the person has yet to choose, such as that of a new topic.</summary>
    public bool MayAny(AccessOperation operation, AccessResource resource) => User.MayAny(operation, resource);

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _isClosed = true;
        return _client?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <inheritdoc cref="IConsoleUser.ConfirmPasswordAsync"/>
    internal Task ConfirmPasswordAsync(string password, CancellationToken ct) => User.ConfirmPasswordAsync(password, ct);

    /// <summary>Creates a client for work that must end in order after the tab has gone. The caller disposes it.</summary>
    internal StreamHouseClient CreateClient() => User.CreateClient();

    internal async Task StartAsync() => _user = ((ConsoleIdentity)(await authentication.GetAuthenticationStateAsync()).User.Identity!).User;

    internal void SetVisible(bool isVisible)
    {
        _shown?.TrySetResult();
        _shown = isVisible ? null : new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
