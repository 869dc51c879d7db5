using Microsoft.AspNetCore.Components;
using MudBlazor;
using StreamHouse.Client;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.WebConsole.Parts;

/// <summary>
/// A page, or a part of one, that loads its data again and again while it is visible. It starts anew when its parameters change. Put what needs the
/// data into <see cref="Loaded"/>.
/// </summary>
public abstract class LivePage : ComponentBase, IAsyncDisposable
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(2);

    /// <summary>The client retries for a long time. The figures must not look new meanwhile.</summary>
    private static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _leaving = new();
    private CancellationTokenSource? _round;
    private (string Path, string? Identity) _shown;

    /// <summary>Whether there is data to show.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>When the data was loaded.</summary>
    public DateTimeOffset LoadedAt { get; private set; }

    /// <summary>Whether a load has been waiting for the server for some seconds.</summary>
    public bool IsLate { get; private set; }

    /// <summary>Why the last load failed. Null if it succeeded.</summary>
    public StreamHouseException? Failure { get; private set; }

    /// <summary>Whether the last load failed for a reason that passes.</summary>
    public bool IsServerAway => Failure is { IsRetriable: true } or { IsOutcomeUnknown: true }
        or { Code: StreamHouseErrorCode.TimedOut or StreamHouseErrorCode.Unavailable };

    /// <summary>The tab's user.</summary>
    [Inject]
    protected ConsoleSession Session { get; set; } = null!;

    /// <summary>The tab's address.</summary>
    [Inject]
    protected NavigationManager Navigation { get; set; } = null!;

    /// <summary>Opens dialogs.</summary>
    [Inject]
    protected IDialogService Dialogs { get; set; } = null!;

    /// <summary>Shows short messages.</summary>
    [Inject]
    protected ISnackbar Snackbar { get; set; } = null!;

    /// <summary>The clock.</summary>
    [Inject]
    protected TimeProvider Clock { get; set; } = null!;

    /// <summary>The client that acts as the user.</summary>
    protected StreamHouseClient Client => Session.Client;

    /// <summary>Is cancelled when the person leaves the page.</summary>
    protected CancellationToken Leaving => _leaving.Token;

    /// <summary>The pause between two loads. <see cref="Timeout.InfiniteTimeSpan"/> loads until it has succeeded once.</summary>
    protected virtual TimeSpan RefreshInterval => TimeSpan.FromSeconds(2);

    /// <summary>Names the thing that the page shows, if the address has that name in its query and not in its path.</summary>
    protected virtual string? Identity => null;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        // The source is not disposed, because work that is still ending reads its token.
        await _leaving.CancelAsync();
        _round?.Dispose();
        await OnLeftAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Loads the page's data into its fields. A <see cref="StreamHouseException"/> becomes the <see cref="Failure"/>.</summary>
    protected abstract Task LoadAsync(CancellationToken ct);

    /// <summary>Releases what the page holds, after <see cref="Leaving"/> was cancelled.</summary>
    protected virtual ValueTask OnLeftAsync() => ValueTask.CompletedTask;

    /// <inheritdoc/>
    protected override Task OnParametersSetAsync()
    {
        // Blazor keeps the component when only the topic or group in the path changes. The data of the previous one must not show.
        (string, string?) wanted = (new Uri(Navigation.Uri).AbsolutePath, Identity);
        if (wanted != _shown)
        {
            (_shown, IsLoaded, Failure) = (wanted, false, null);
        }
        return RefreshAsync();
    }

    /// <summary>Cancels a load in progress, and loads now.</summary>
    protected async Task RefreshAsync()
    {
        if (Leaving.IsCancellationRequested)
        {
            return;
        }
        using CancellationTokenSource? previous = _round;
        _round = CancellationTokenSource.CreateLinkedTokenSource(Leaving);
        CancellationToken ct = _round.Token;
        previous?.Cancel();
        await LoadOnceAsync(ct);
        _ = KeepLoadingAsync(ct);
    }

    /// <summary>Runs an action of the person, says how it ended, and loads the page again.</summary>
    /// <param name="action">The action. Leaving the page does not cancel it.</param>
    /// <param name="success">The message if it succeeds.</param>
    /// <returns>Whether it succeeded.</returns>
    protected async Task<bool> RunAsync(Func<CancellationToken, Task> action, string success)
    {
        bool isDone = await Snackbar.RunAsync(action, success);
        await RefreshAsync();
        return isDone;
    }

    /// <summary>Opens a dialog. If it makes its change, says so and loads the page again.</summary>
    protected async Task EditAsync<T>(string title, string success, DialogParameters<T>? parameters = null)
        where T : IComponent
    {
        IDialogReference dialog = await Dialogs.ShowAsync<T>(title, parameters ?? []);
        DialogResult? result = await dialog.Result;
        await ReportAsync(result is { Canceled: false }, $"{success} {result?.Data as string}".Trim());
    }

    /// <summary>Says that a dialog has made its change, and loads the page again.</summary>
    protected async Task ReportAsync(bool isDone, string success)
    {
        if (isDone)
        {
            Snackbar.Add(success, Severity.Success);
            await RefreshAsync();
        }
    }

    /// <summary>Puts a part of the page's state into its address. Null or an empty text removes the parameter.</summary>
    protected void SetQuery(string name, object? value) => SetQuery((name, value));

    /// <summary>Changes several parameters of the address at once.</summary>
    protected void SetQuery(params (string Name, object? Value)[] changes) => Navigation.NavigateTo(
        Navigation.GetUriWithQueryParameters(changes.ToDictionary(c => c.Name, c => c.Value is "" ? null : c.Value)), replace: true);

    private async Task KeepLoadingAsync(CancellationToken ct)
    {
        try
        {
            while (!ct.IsCancellationRequested)
            {
                bool isRetry = Failure is not null && RefreshInterval == Timeout.InfiniteTimeSpan;
                await Task.Delay(isRetry ? RetryInterval : RefreshInterval, Clock, ct);
                await Session.WhenVisible.WaitAsync(ct);
                await LoadOnceAsync(ct);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // The person has left, or a newer round has begun.
        }
        catch (Exception e)
        {
            await DispatchExceptionAsync(e);
        }
    }

    private async Task LoadOnceAsync(CancellationToken ct)
    {
        if (Session.HasEnded)
        {
            // The server redirects to the login, and then back here.
            Navigation.Refresh(forceReload: true);
            return;
        }
        try
        {
            await WatchAsync(LoadAsync(ct), ct);
            ct.ThrowIfCancellationRequested();
            (IsLoaded, Failure, LoadedAt) = (true, null, Clock.GetUtcNow());
        }
        catch (Exception e) when (ct.IsCancellationRequested && e is OperationCanceledException or StreamHouseException or ObjectDisposedException)
        {
            return;
        }
        catch (StreamHouseException e)
        {
            // Data that is deleted or forbidden by now must not stay on the page.
            Failure = e;
            IsLoaded &= IsServerAway;
        }
        catch (Exception e) when (e is ArgumentException or FormatException)
        {
            // The client refuses a value from the address.
            (IsLoaded, Failure) = (false, new StreamHouseException(StreamHouseErrorCode.InvalidRequest, e.Message));
        }
        IsLate = false;
        StateHasChanged();
    }

    private async Task WatchAsync(Task load, CancellationToken ct)
    {
        await load.WaitAsync(LateAfter, Clock, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (!load.IsCompleted && !ct.IsCancellationRequested)
        {
            IsLate = true;
            StateHasChanged();
        }
        await load;
    }
}
