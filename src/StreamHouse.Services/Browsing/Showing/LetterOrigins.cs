using System.Buffers;
using System.Text;
using StreamHouse.Records;
using StreamHouse.Services.Security.Rules;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Showing;

/// <summary>Finds the topics with masks that a dead letter comes from. Its headers name them, also after a replay. Not thread-safe.</summary>
internal sealed class LetterOrigins(AccessRules rules)
{
    /// <summary>Beyond this number, further origins are left out.</summary>
    public const int CountMax = 8;

    private const int NameCharsMax = 256;

    private readonly List<string> _found = [];

    /// <summary>The result is valid until the next call.</summary>
    public List<string> FindMasked(scoped in Record record)
    {
        _found.Clear();
        if (rules.MaskedTopics.Count == 0)
        {
            return _found;
        }
        foreach (RecordHeaderView header in record.Headers)
        {
            if (LetterHeaders.NamesOrigins(header.Key))
            {
                AddMasked(header.Value.Span);
            }
        }
        return _found;
    }

    private void AddMasked(ReadOnlySpan<byte> names)
    {
        foreach (Range name in names.Split((byte)','))
        {
            if (_found.Count <= CountMax && FindMasked(names[name]) is { } origin && !_found.Contains(origin))
            {
                _found.Add(origin);
            }
        }
    }

    private string? FindMasked(ReadOnlySpan<byte> name)
    {
        Span<char> chars = stackalloc char[NameCharsMax];
        bool isName = Ascii.ToUtf16(name, chars, out int length) == OperationStatus.Done;
        return isName && rules.MaskedTopics.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(chars[..length], out string? topic) ? topic : null;
    }
}
