using System.Text.RegularExpressions;
using StreamHouse.PlainText;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing.Matching;
using StreamHouse.Services.Browsing.Showing;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>The conditions of a search. Without a schema and masks, it allocates nothing for a record. Not thread-safe.</summary>
internal sealed class RecordFilter
{
    private const int ConditionCharsMax = 1000;

    private readonly RecordLenses _lenses;
    private readonly long _sinceMs, _untilMs;
    private readonly TextCondition _key, _text, _regex;
    private readonly (TextCondition Name, TextCondition Text)[] _headers;
    private readonly JsonCondition? _json;

    /// <exception cref="FormatException">A condition is invalid.</exception>
    public RecordFilter(SearchRecordsRequest request, RecordLenses lenses, Func<string, Regex> compile)
    {
        SearchConditions wanted = request.Conditions ?? new();
        if (new[] { wanted.Key, wanted.Header, wanted.Text, wanted.JsonPath, wanted.Regex }.Any(text => text.Length > ConditionCharsMax))
        {
            throw new FormatException($"A condition may have {ConditionCharsMax} characters.");
        }
        _lenses = lenses;
        (_sinceMs, _untilMs) = (request.HasSinceMs ? request.SinceMs : long.MinValue, request.HasUntilMs ? request.UntilMs - 1 : long.MaxValue);
        bool ignoresCase = wanted.IgnoreCase;
        (_key, _text) = (new(wanted.Key, ignoresCase, wanted.ExactKey), new(wanted.Text, ignoresCase));
        // A stored name can have a colon or spaces, so the literal reading counts too.
        (string Name, string Value) literal = wanted.Header.Split('=', 2) is [var name, var text] ? (name, text) : (wanted.Header, "");
        _headers = wanted.Header.Length == 0 ? [] :
        [
            .. new[] { literal, HeaderText.Split(wanted.Header) ?? (wanted.Header.Trim(), "") }.Distinct()
                .Select(header => (new TextCondition(header.Name, ignoresCase, isWhole: true), new TextCondition(header.Value, ignoresCase))),
        ];
        _json = wanted.JsonPath.Length > 0 ? new JsonCondition(wanted.JsonPath) : null;
        _regex = new(wanted.Regex, ignoresCase, regex: wanted.Regex.Length > 0 ? compile((ignoresCase ? "(?i)" : "") + wanted.Regex) : null);
    }

    /// <summary>The number of values that were too large to be searched completely.</summary>
    public long PartlySearched { get; private set; }

    public bool Matches(in Record record) => record.Timestamp >= _sinceMs && record.Timestamp <= _untilMs
        && (_key.IsEmpty || (!record.IsKeyNull && MatchesKey(record)))
        && (_headers.Length == 0 || MatchesHeader(record))
        && ((_text.IsEmpty && _json is null && _regex.IsEmpty) || (!record.IsValueNull && MatchesValue(record)));

    private bool MatchesKey(in Record record)
    {
        RecordLens lens = _lenses.For(record);
        return _key.Matches(lens.KeyOf(record.Key.Span)) || _key.Matches(lens.DecodedKeyOf(record));
    }

    private bool MatchesHeader(in Record record)
    {
        RecordLens lens = _lenses.For(record);
        foreach (RecordHeaderView header in record.Headers)
        {
            foreach ((TextCondition name, TextCondition text) in _headers)
            {
                if (name.Matches(header.Key) && text.Matches(lens.HeaderOf(header.Key, header.Value.Span)))
                {
                    return true;
                }
            }
        }
        return false;
    }

    private bool MatchesValue(in Record record)
    {
        RecordLens lens = _lenses.For(record);
        ReadOnlySpan<byte> value = lens.ValueOf(record);
        bool isMatch = _text.Matches(value) && (_json is null || _json.Matches(value)) && _regex.Matches(value);
        if (!isMatch && (lens.WasTooLarge || _text.IsPartialIn(value) || _regex.IsPartialIn(value)))
        {
            PartlySearched++;
        }
        return isMatch;
    }
}
