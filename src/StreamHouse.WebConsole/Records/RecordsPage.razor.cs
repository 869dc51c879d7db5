using System.Text;
using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;
using MudBlazor;
using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Records;

/// <summary>Browses, searches and follows the records of a topic.</summary>
public sealed partial class RecordsPage
{
    private const int OpenBytesMax = 256 * 1024;
    private const int ExportedRowsMax = 500, ExportedBytesMax = 1 << 20;
    private const int TopicMarkChars = 8;

    private static readonly string[] Orders = ["Newest", "Oldest", "Live"], Views = ["Decoded", "Text", "Hex", "MessagePack"];

    private readonly HashSet<RecordPosition> _selected = [];
    private SearchForm _form = new();
    private SearchFields _fields = null!;
    private Highlights _marks = null!;
    private RecordQuery? _query;
    private int _round;
    private (string, SearchForm, string?, ValueDecoding)? _searched;
    private RecordFeed? _feed;
    private CancellationTokenSource? _running;
    private RecordRules? _rules;
    private string? _topicMark, _readOnly;
    private BrowsedRecord? _open;
    private RecordPosition? _lookedUp;
    private ElementReference _heading;
    private bool _mayReplay, _mustFocus, _isImporting;

    /// <summary>The topic's name.</summary>
    [Parameter] public string Topic { get; set; } = "";

    /// <inheritdoc/>
    protected override TimeSpan RefreshInterval => Timeout.InfiniteTimeSpan;

    [Inject] private IJSRuntime Browser { get; set; } = null!;

    [SupplyParameterFromQuery] private string? Order { get; set; }

    [SupplyParameterFromQuery] private string? View { get; set; }

    [SupplyParameterFromQuery] private string? Record { get; set; }

    [SupplyParameterFromQuery] private string? Text { get; set; }

    [SupplyParameterFromQuery] private string? Key { get; set; }

    [SupplyParameterFromQuery] private string? Header { get; set; }

    [SupplyParameterFromQuery] private string? Path { get; set; }

    [SupplyParameterFromQuery] private string? Regex { get; set; }

    [SupplyParameterFromQuery] private string? Partitions { get; set; }

    [SupplyParameterFromQuery] private string? Offset { get; set; }

    [SupplyParameterFromQuery] private string? Since { get; set; }

    [SupplyParameterFromQuery] private string? Until { get; set; }

    [SupplyParameterFromQuery]
    private string? Exact { get; set; }

    [SupplyParameterFromQuery]
    private string? AnyCase { get; set; }

    private RecordPosition? OpenPosition { get; set; }

    // A link to a record ends with a part of its topic's id, because a later topic of the same name has another record there.
    private bool IsLinkToOtherTopic => Record?.Split('-') is [_, _, var mark] && mark != _topicMark;

    private RecordsScript Script => field ??= new(Browser, Snackbar, StateHasChanged);

    private ValueDecoding Decoding =>
        View switch { "text" or "hex" => ValueDecoding.None, "messagepack" => ValueDecoding.MessagePack, _ => ValueDecoding.Automatic };

    private bool MayWrite => _readOnly != Topic && Session.May(AccessOperation.Write, AccessResource.Topic, Topic);

    private int MaskCount => _rules?.Masks is { } masks ? masks.Paths.Count + masks.Headers.Count + masks.Patterns.Count + (masks.Key ? 1 : 0) : 0;

    private int SelectedCount => _selected.Count == 0 ? 0 : _feed!.Rows.Count(row => _selected.Contains(row.Position));

    // The selected rows, or all if none is selected.
    private RecordPosition[] Chosen => [.. _feed!.Rows.Select(row => row.Position).Where(SelectedCount > 0 ? _selected.Contains : _ => true)];

    private string Status => string.Join(" · ", new[]
    {
        RecordText.Count(_feed!.Dropped + _feed.Rows.Count),
        _feed.Dropped > 0 ? $"the last {_feed.Rows.Count} are shown" : null,
        SelectedCount > 0 ? $"{SelectedCount} selected" : null,
        _feed.IsLive ? null : $"{Formats.Number(_feed.Scanned)} of {Formats.Number(_feed.Scanned + _feed.Remaining)} offsets read",
        _feed.IsLive && _form.HasConditions ? $"{Formats.Number(_feed.Scanned)} new offsets searched" : null,
        _feed.IsLive && _feed.Remaining > 0 ? $"{Formats.Number(_feed.Remaining)} behind" : null,
        _feed.PartitionsLeft > 0 ? $"{Formats.Number(_feed.PartitionsLeft)} more partitions to read" : null,
        _feed.HasSkipped ? "some were skipped to keep up" : null,
        !_feed.IsLive && _query?.Since is { } since ? $"since {Formats.Time(since)} UTC" : null,
        !_feed.IsLive && _query?.Until is { } until ? $"until {Formats.Time(until)} UTC" : null,
    }.OfType<string>());

    /// <inheritdoc/>
    protected override Task OnParametersSetAsync()
    {
        if (new Uri(Navigation.Uri).AbsolutePath == Links.Topic(Topic) && !Session.May(AccessOperation.Read, AccessResource.Topic, Topic))
        {
            Navigation.NavigateTo($"{Links.Topic(Topic)}/partitions", replace: true);
            return Task.CompletedTask;
        }
        _form = new SearchForm
        {
            Text = Text, Key = Key, Header = Header, Path = Path, Regex = Regex,
            Partitions = Partitions, Offset = Offset, Since = Since, Until = Until,
            ExactKey = Exact is not null, IgnoreCase = AnyCase is not null,
        };
        if (_form.FixTimes(Clock.GetUtcNow()) is var fixedForm && fixedForm != _form)
        {
            SetQuery(fixedForm.ToAddress());
            return Task.CompletedTask;
        }
        OpenPosition = Record?.Split('-') is [var p, var o, ..] && int.TryParse(p, out int partition) && long.TryParse(o, out long offset)
            ? new RecordPosition(partition, offset) : null;
        return base.OnParametersSetAsync();
    }

    /// <inheritdoc/>
    protected override async Task LoadAsync(CancellationToken ct)
    {
        (string, SearchForm, string?, ValueDecoding) wanted = (Topic, _form, Order, Decoding);
        if (_searched != wanted)
        {
            Stop();

            // Another view of the same search keeps its rows and their ticks.
            bool isSameSearch = _searched is var (topic, form, order, _) && (topic, form, order) == (Topic, _form, Order);
            _searched = null;
            RecordQuery query = _form.ToQuery(Topic, Clock.GetUtcNow()) with
            {
                Order = Order switch { "oldest" => RecordOrder.Oldest, "live" => RecordOrder.Live, _ => RecordOrder.Newest }, Decoding = Decoding,
            };
            _rules = await Client.Records.GetRulesAsync(Topic, ct);
            _topicMark = (await Client.Admin.GetTopicAsync(Topic, ct)).Topic.Id.ToString("N")[^TopicMarkChars..];
            ct.ThrowIfCancellationRequested();
            _mayReplay = Session.MayAny(AccessOperation.Write, AccessResource.Topic);
            (_query, _marks, _round) = (query, _form.ToMarks(), _round + 1);
            _selected.RemoveWhere(_ => !isSameSearch);
            RecordFeed feed = new(Session, query, _form.HasConditions, Clock, StateHasChanged) { FirstRows = isSameSearch ? _feed!.Rows.Count : 0 };
            (_searched, _feed) = (wanted, feed);
            Run();
        }
        RecordPosition? position = OpenPosition;
        _open = position is null || IsLinkToOtherTopic
            ? null : await Client.Records.LookupAsync(Topic, [position.Value], Decoding, OpenBytesMax, ct).FirstOrDefaultAsync(ct);
        _lookedUp = position;
    }

    /// <inheritdoc/>
    protected override async Task OnAfterRenderAsync(bool firstRender)
    {
        if (_mustFocus && IsLoaded && OpenPosition is not null && _lookedUp == OpenPosition)
        {
            _mustFocus = false;
            await Script.CallAsync("focus", _heading);
        }
    }

    private void Run()
    {
        if (!_feed!.IsRunning)
        {
            _ = RunFeedAsync(_feed);
        }
    }

    private async Task RunFeedAsync(RecordFeed feed)
    {
        using var running = CancellationTokenSource.CreateLinkedTokenSource(Leaving);
        _running = running;
        try
        {
            await feed.RunAsync(running.Token);
        }
        catch (Exception e)
        {
            await DispatchExceptionAsync(e);
        }
        finally
        {
            _running = _running == running ? null : _running;
        }
    }

    private void Stop() => _running?.Cancel();

    // The same search again finds the newest records.
    private void Search(SearchForm form)
    {
        _searched = null;
        form = form.FixTimes(Clock.GetUtcNow());
        if (form.ToAddress().Select(field => $"{field.Value}").SequenceEqual(_form.ToAddress().Select(field => $"{field.Value}")))
        {
            _ = RefreshAsync();
            return;
        }
        SetQuery(form.ToAddress());
    }

    // The rows must match the fields, so this applies what is typed too.
    private void Choose(string name, string? value) => SetQuery([.. _fields.Typed.ToAddress(), (name, value)]);

    private void Open(RecordPosition position)
    {
        _mustFocus = true;

        // The first record gets an entry in the history, so that Back closes it.
        string address = Navigation.GetUriWithQueryParameter("record", $"{position.Partition}-{position.Offset}-{_topicMark}");
        Navigation.NavigateTo(address, replace: OpenPosition is not null);
    }

    private void Toggle(RecordPosition position)
    {
        _selected.IntersectWith(_feed!.Rows.Select(row => row.Position));
        _selected.SymmetricExceptWith([position]);
        StateHasChanged();
    }

    private void ToggleAll()
    {
        bool wasAll = SelectedCount == _feed!.Rows.Count;
        _selected.Clear();
        _selected.UnionWith(wasAll ? [] : _feed.Rows.Select(row => row.Position));
    }

    private Task ProduceAsync() => ShowAsync<ProduceDialog>($"Produce to {Topic}", restarts: Order != "live", new() { { d => d.Topic, Topic } });

    private async Task ImportAsync()
    {
        // A failed or cancelled import has written records too.
        _isImporting = true;
        await ShowAsync<ImportDialog>($"Import into {Topic}", restarts: false, new() { { d => d.Topic, Topic } });
        _isImporting = false;
        await RestartAsync();
    }

    private Task RestartAsync()
    {
        _searched = null;
        return RefreshAsync();
    }

    private Task EditSchemaAsync() =>
        ShowAsync<SchemaDialog>(
            $"Decode {Topic} by a file", restarts: true, new() { { d => d.Topic, Topic }, { d => d.Schema, _rules!.Schema } });

    private Task EditMasksAsync() =>
        ShowAsync<MasksDialog>($"Masks of {Topic}", restarts: true, new() { { d => d.Topic, Topic }, { d => d.Masks, _rules!.Masks } });

    private Task ReplayAsync() => SelectedCount == 0 ? Task.CompletedTask : ShowAsync<ReplayDialog>(
        $"Replay {RecordText.Count(SelectedCount)}", restarts: false,
        new() { { d => d.Topic, Topic }, { d => d.Records, _feed!.Rows.FindAll(row => _selected.Contains(row.Position)) } });

    private async Task ShowAsync<T>(string title, bool restarts, DialogParameters<T> parameters)
        where T : IComponent
    {
        IDialogReference dialog = await Dialogs.ShowAsync<T>(title, parameters);
        if (await dialog.Result is { Canceled: false } && restarts)
        {
            await RestartAsync();
        }
    }

    // Without a selection, a download repeats the search, because the page has only some of the matches.
    private Task DownloadAsync()
    {
        if (SelectedCount > 0 || _feed!.IsLive)
        {
            return ExportRowsAsync($"{Topic}.jsonl");
        }

        // From the newest back to an end time, late records would come last.
        RecordOrder order = _query is { Until: not null, Offset: null } ? RecordOrder.Oldest : _query!.Order;
        RecordQuery all = _query with { Order = order, Limit = ExportedRowsMax, BytesMax = ExportedBytesMax };
        RecordExport export = new(Client.Records.SearchAsync(all).SelectMany(page => page.Records), LineOf, $"{Topic}.jsonl");
        return Script.ExportAsync(export with { IsReversed = order != RecordOrder.Oldest }, Leaving);
    }

    private Task ExportRowsAsync(string? file) => Script.ExportAsync(
        Export(Chosen, LineOf, file) with
        {
            IsReversed = Order != "oldest",
            IsPartial = (SelectedCount == 0 || SelectedCount == _feed!.Rows.Count) && (!_feed!.IsComplete || _feed.Dropped > 0),
        },
        Leaving);

    private Task CopyValueAsync(RecordPosition position) => Script.ExportAsync(Export([position], ValueOf, file: null), Leaving);

    private Task DownloadAsync(RecordPosition position) =>
        Script.ExportAsync(Export([position], LineOf, $"{Topic}-{position.Partition}-{position.Offset}.jsonl"), Leaving);

    private static string LineOf(BrowsedRecord record) => record.ToJson() + "\n";

    private string ValueOf(BrowsedRecord record) => View == "hex" || record.Format == ValueFormat.Binary
        ? Convert.ToHexStringLower(record.Value.GetValueOrDefault().Span) : Encoding.UTF8.GetString(record.Value.GetValueOrDefault().Span);

    // The rows hold only the beginnings of their records.
    private RecordExport Export(RecordPosition[] positions, Func<BrowsedRecord, string> format, string? file) =>
        new(Client.Records.LookupAsync(Topic, positions, Decoding), format, file) { Expected = positions.Length };
}
