using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using Avro;
using Avro.IO;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Schemas.Avro;

/// <summary>Turns Avro's binary encoding into plain JSON. A union is shown as its value, without the name of its branch.</summary>
internal sealed class AvroDecoder(Schema root) : IValueDecoder
{
    private const int NameCharsMax = 250;

    /// <exception cref="InvalidDataException">The schema is invalid.</exception>
    public static AvroDecoder Parse(string text)
    {
        try
        {
            CheckShape(text);
            return new AvroDecoder(Schema.Parse(AvroLogicalTypes.Hide(text)) ?? throw new InvalidDataException("Its type is unknown."));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    public void Decode(ArraySegment<byte> value, bool isFramed, Utf8JsonWriter json)
    {
        using MemoryStream stream = new(value.Array!, value.Offset, value.Count);
        new Walk(value, stream, json).Write(root);
        if (stream.Position < stream.Length)
        {
            throw new InvalidDataException("Bytes follow its end.");
        }
    }

    // Avro's parser recurses without a limit, and copies the namespace into the full name of each type and alias.
    private static void CheckShape(string text)
    {
        Utf8JsonReader reader = new(Encoding.UTF8.GetBytes(text), new JsonReaderOptions { MaxDepth = JsonValues.DepthMax });
        while (reader.Read())
        {
            if (reader.TokenType == JsonTokenType.PropertyName && (reader.ValueTextEquals("name"u8) || reader.ValueTextEquals("namespace"u8))
                && reader.Read() && reader.ValueSpan.Length > NameCharsMax)
            {
                throw new InvalidDataException($"A name or a namespace may have {NameCharsMax} characters.");
            }
        }
    }

    private sealed class Walk(ArraySegment<byte> value, MemoryStream stream, Utf8JsonWriter json)
    {
        private const int DecimalBytesMax = 64;
        private const int UuidBytes = 16;

        private readonly BinaryDecoder _reader = new(stream);

        public void Write(Schema schema)
        {
            switch (schema)
            {
                case RecordSchema record:
                    json.WriteStartObject();
                    foreach (Field field in record.Fields)
                    {
                        json.WritePropertyName(field.Name);
                        Write(field.Schema);
                    }
                    json.WriteEndObject();
                    break;
                case ArraySchema array:
                    json.WriteStartArray();
                    WriteBlocks(array.ItemSchema, hasKeys: false);
                    json.WriteEndArray();
                    break;
                case MapSchema map:
                    json.WriteStartObject();
                    WriteBlocks(map.ValueSchema, hasKeys: true);
                    json.WriteEndObject();
                    break;
                case UnionSchema union:
                    Write(union[_reader.ReadUnionIndex()]);
                    break;
                case EnumSchema symbols:
                    json.WriteStringValue(symbols.Symbols[_reader.ReadEnum()]);
                    break;
                case LogicalSchema logical:
                    WriteLogical(logical, logical.BaseSchema);
                    break;
                case FixedSchema:
                    WriteLogical(schema, schema);
                    break;
                default:
                    WritePrimitive(schema);
                    break;
            }
        }

        // Items can take no bytes, so only the limit of the output ends a block with a hostile count.
        private void WriteBlocks(Schema items, bool hasKeys)
        {
            for (long count = _reader.ReadArrayStart(); count != 0; count = _reader.ReadArrayNext())
            {
                for (; count > 0; count--)
                {
                    if (hasKeys)
                    {
                        json.WritePropertyName(JsonValues.TextOf(Take(_reader.ReadLong())));
                    }
                    Write(items);
                }
            }
        }

        // A logical type that does not fit its base type is ignored, as the specification demands.
        private void WriteLogical(Schema annotated, Schema stored)
        {
            switch (AvroLogicalTypes.NameOf(annotated), stored.Tag)
            {
                case ("timestamp-millis", Schema.Type.Long):
                    WriteTime(TimeSpan.TicksPerMillisecond);
                    break;
                case ("timestamp-micros", Schema.Type.Long):
                    WriteTime(TimeSpan.TicksPerMicrosecond);
                    break;
                case ("date", Schema.Type.Int):
                    WriteTime(TimeSpan.TicksPerDay);
                    break;
                case ("uuid", Schema.Type.Fixed) when stored is FixedSchema { Size: UuidBytes }:
                    json.WriteStringValue(new Guid(Take(UuidBytes), bigEndian: true));
                    break;
                case ("decimal", Schema.Type.Bytes or Schema.Type.Fixed) when ScaleOf(annotated) is { } scale:
                    WriteDecimal(TakeBytes(stored), scale);
                    break;
                case (_, Schema.Type.Fixed) when ReferenceEquals(annotated, stored):
                    WritePrimitive(stored);
                    break;
                default:
                    Write(stored);
                    break;
            }
        }

        private static int? ScaleOf(Schema schema) =>
            int.TryParse(schema.GetProperty("precision")?.Trim('"'), out int precision) && precision > 0
            && int.TryParse(schema.GetProperty("scale")?.Trim('"') ?? "0", out int scale) && scale >= 0 && scale <= precision ? scale : null;

        // A time outside the years 1 to 9999 is shown as its number. Programs use such times for "never".
        private void WriteTime(long ticksPerUnit)
        {
            long units = _reader.ReadLong();
            Int128 ticks = DateTime.UnixEpoch.Ticks + ((Int128)units * ticksPerUnit);
            if (ticks < 0 || ticks > DateTime.MaxValue.Ticks)
            {
                json.WriteNumberValue(units);
            }
            else if (ticksPerUnit == TimeSpan.TicksPerDay)
            {
                json.WriteStringValue(new DateTime((long)ticks).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture));
            }
            else
            {
                json.WriteStringValue(new DateTime((long)ticks, DateTimeKind.Utc));
            }
        }

        private void WriteDecimal(ReadOnlySpan<byte> unscaled, int scale)
        {
            // The time to find the digits grows faster than their number.
            if (unscaled.Length > DecimalBytesMax || scale > 2 * DecimalBytesMax)
            {
                json.WriteBase64StringValue(unscaled);
                return;
            }
            BigInteger number = new(unscaled, isBigEndian: true);
            string digits = $"{BigInteger.Abs(number)}".PadLeft(scale + 1, '0');
            json.WriteRawValue((number.Sign < 0 ? "-" : "") + (scale > 0 ? digits.Insert(digits.Length - scale, ".") : digits));
        }

        private void WritePrimitive(Schema schema)
        {
            switch (schema.Tag)
            {
                case Schema.Type.Null:
                    json.WriteNullValue();
                    break;
                case Schema.Type.Boolean:
                    json.WriteBooleanValue(_reader.ReadBoolean());
                    break;
                case Schema.Type.Int or Schema.Type.Long:
                    json.WriteNumberValue(_reader.ReadLong());
                    break;
                case Schema.Type.Float:
                    json.WriteFloating(_reader.ReadFloat());
                    break;
                case Schema.Type.Double:
                    json.WriteFloating(_reader.ReadDouble());
                    break;
                case Schema.Type.String:
                    json.WriteStringValue(JsonValues.TextOf(TakeBytes(schema)));
                    break;
                default:
                    json.WriteBase64StringValue(TakeBytes(schema));
                    break;
            }
        }

        private ReadOnlySpan<byte> TakeBytes(Schema schema) => Take(schema is FixedSchema sized ? sized.Size : _reader.ReadLong());

        private ReadOnlySpan<byte> Take(long length)
        {
            if (length < 0 || length > stream.Length - stream.Position)
            {
                throw new InvalidDataException("A field is longer than the value.");
            }
            stream.Position += length;
            return value.AsSpan((int)(stream.Position - length), (int)length);
        }
    }
}
