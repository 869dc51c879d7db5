using System.Text;
using System.Text.RegularExpressions;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Browsing.Matching;
using StreamHouse.Services.Browsing.Showing;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Scanning;

/// <summary>The conditions of a search. Without a schema and masks, it allocates nothing for a record. Not thread-safe.</summary>
internal sealed class RecordFilter
{
    private const int ConditionCharsMax = 1000;

    private readonly RecordLens _lens;
    private readonly long _sinceMs, _untilMs;
    private readonly byte[] _key, _headerName, _headerText, _text;
    private readonly bool _hasHeader;
    private readonly JsonCondition? _json;
    private readonly Regex? _regex;
    private char[] _chars = [];

    /// <exception cref="FormatException">A condition is invalid.</exception>
    public RecordFilter(SearchRecordsRequest request, RecordLens lens, Func<string, Regex> compile)
    {
        SearchConditions wanted = request.Conditions ?? new();
        if (new[] { wanted.Key, wanted.Header, wanted.Text, wanted.JsonPath, wanted.Regex }.Any(text => text.Length > ConditionCharsMax))
        {
            throw new FormatException($"A condition may have {ConditionCharsMax} characters.");
        }
        _lens = lens;
        (_sinceMs, _untilMs) = (request.HasSinceMs ? request.SinceMs : long.MinValue, request.HasUntilMs ? request.UntilMs - 1 : long.MaxValue);
        (_key, _text) = (Encoding.UTF8.GetBytes(wanted.Key), Encoding.UTF8.GetBytes(wanted.Text));
        string[] header = wanted.Header.Split('=', 2);
        (_headerName, _headerText) = (Encoding.UTF8.GetBytes(header[0]), Encoding.UTF8.GetBytes(header.ElementAtOrDefault(1) ?? ""));
        _hasHeader = wanted.Header.Length > 0;
        _json = wanted.JsonPath.Length > 0 ? new JsonCondition(wanted.JsonPath) : null;
        _regex = wanted.Regex.Length > 0 ? compile(wanted.Regex) : null;
    }

    /// <summary>The number of values that were too large to be searched completely.</summary>
    public long PartlySearched { get; private set; }

    public bool Matches(in Record record) => record.Timestamp >= _sinceMs && record.Timestamp <= _untilMs
        && (_key.Length == 0 || (!record.IsKeyNull && _lens.KeyOf(record.Key.Span).IndexOf(_key) >= 0))
        && (!_hasHeader || MatchesHeader(record))
        && ((_text.Length == 0 && _json is null && _regex is null) || (!record.IsValueNull && MatchesValue(record.Value.Span)));

    private bool MatchesHeader(in Record record)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if ((_headerName.Length == 0 || header.Key.SequenceEqual(_headerName))
                && _lens.HeaderOf(header.Key, header.Value.Span).IndexOf(_headerText) >= 0)
            {
                return true;
            }
        }
        return false;
    }

    private bool MatchesValue(ReadOnlySpan<byte> stored)
    {
        ReadOnlySpan<byte> value = _lens.ValueOf(stored);
        bool isMatch = value.IndexOf(_text) >= 0 && (_json is null || _json.Matches(value)) && (_regex is null || _regex.IsMatch(CharsOf(value)));
        if (!isMatch && (_lens.WasTooLarge || (_regex is not null && value.Length > BoundedBuffer.ValueBytesMax)))
        {
            PartlySearched++;
        }
        return isMatch;
    }

    private ReadOnlySpan<char> CharsOf(ReadOnlySpan<byte> value)
    {
        value = value[..Math.Min(value.Length, BoundedBuffer.ValueBytesMax)];
        _chars = _chars.Length >= value.Length ? _chars : new char[Math.Min(2 * value.Length, BoundedBuffer.ValueBytesMax)];
        return _chars.AsSpan(0, Encoding.UTF8.GetChars(value, _chars));
    }
}
