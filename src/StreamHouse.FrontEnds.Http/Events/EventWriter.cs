using System.Buffers;
using System.Text.Json;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Services.Reading;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>Writes server-sent events: one for each record, and events of the stream itself such as gaps and errors.</summary>
internal sealed class EventWriter(EventPositions positions, FieldEncodings encodings) : IRecordSink, IDisposable
{
    // Compressed batches can be a thousand times smaller than their records.
    private const int FullBytes = 1 << 20;

    private readonly PooledWriter _output = new(64 * 1024);
    private readonly PooledWriter _line = new();
    private readonly Utf8JsonWriter _json = new(Stream.Null, RecordJson.Options);
    private int _index;

    /// <summary>Bytes to send.</summary>
    public ReadOnlyMemory<byte> Pending => _output.Written;

    /// <summary>Whether the pending events must be sent before more records are written.</summary>
    public bool IsFull => _output.Length >= FullBytes;

    /// <inheritdoc cref="PooledWriter.BytesWhileSent"/>
    public long BytesWhileSent => _output.BytesWhileSent;

    /// <summary>Empties the buffer. A stream can stay open for days, so it keeps no large one.</summary>
    public void Sent() => _output.Reset();

    /// <summary>Sets the partition of the next records.</summary>
    public void Begin(int index) => _index = index;

    public bool Take(in Record record)
    {
        _line.Clear();
        _json.Reset(_line);
        RecordJson.Write(_json, record, encodings, positions.Partition(_index));
        _json.Flush();
        positions[_index] = record.Offset + 1;

        // A JSON value is copied as its producer wrote it. A line break between its tokens would end the event.
        Span<byte> line = _line.WrittenSpan;
        line.Replace((byte)'\n', (byte)' ');
        line.Replace((byte)'\r', (byte)' ');
        WriteEvent(null, line);
        _line.Reset();
        return !IsFull;
    }

    /// <summary>Writes an event with the current positions as its id. Events of records have no kind.</summary>
    public void WriteEvent(string? kind, ReadOnlySpan<byte> data)
    {
        _output.Write("id: "u8);
        positions.WriteId(_output);
        if (kind is not null)
        {
            _output.Write("\nevent: "u8);
            _output.Write(System.Text.Encoding.UTF8.GetBytes(kind));
        }
        _output.Write("\ndata: "u8);
        data.CopyTo(_output.GetSpan(data.Length + 2));
        _output.Advance(data.Length);
        _output.Write("\n\n"u8);
    }

    /// <summary>Sets the client's delay before it reconnects.</summary>
    public void WriteRetry() => _output.Write("retry: 2000\n\n"u8);

    /// <summary>Gives the client an id without an event. Otherwise a reconnect before the first record would start anew.</summary>
    public void WritePosition()
    {
        _output.Write("id: "u8);
        positions.WriteId(_output);
        _output.Write("\n\n"u8);
    }

    public void WriteHeartbeat()
    {
        _output.Write(": heartbeat\n"u8);
        WritePosition();
    }

    public void Dispose()
    {
        _json.Dispose();
        _line.Dispose();
        _output.Dispose();
    }
}
