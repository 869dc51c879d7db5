using System.Buffers;
using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Client;

namespace StreamHouse.Tests.Handlers;

/// <summary>A reader invents no value for a member that a record lacks.</summary>
public sealed partial class StrictJsonTests
{
    private static readonly JsonRecordSerializer[] Serializers =
        [JsonRecordSerializer.Default, new(JsonSerializerOptions.Web), new(OfPaid.Default)];

    private enum Method
    {
        Card,
        Invoice,
    }

    [JsonConverter(typeof(JsonNumberEnumConverter<Level>))]
    private enum Level
    {
        Low,
        High,
    }

    [Theory]
    [InlineData("""{"order_id":4,"lines":[]}""", "'id'")]
    [InlineData("""{"id":4}""", "'lines'")]
    [InlineData("""{"id":4,"lines":[{"note":"a"}]}""", "'count'")]
    [InlineData("""{"messageId":"m","message":{"id":5,"lines":[]}}""", "'id'")]
    public void A_missing_member_is_named(string json, string member)
    {
        foreach (JsonRecordSerializer serializer in Serializers)
        {
            Should.Throw<JsonException>(() => Read<Paid>(serializer, json)).Message.ShouldContain(member);
        }
    }

    [Fact]
    public void Members_that_are_nullable_have_a_default_or_are_left_out_by_the_writer_may_be_missing()
    {
        foreach (JsonRecordSerializer serializer in Serializers)
        {
            Paid paid = Read<Paid>(serializer, """{"id":0,"lines":[{"count":0}]}""");

            (paid.Note, paid.Tries, paid.Country).ShouldBe((null, 1, "DE"));
            (paid.Lines[0].Currency, paid.Lines[0].Note, paid.Lines[0].Discount).ShouldBe(("EUR", null, 0));
        }
        JsonRecordSerializer sparse = new(new JsonSerializerOptions { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault });
        Read<Line>(sparse, Write(sparse, new Line())).Count.ShouldBe(0);
    }

    [Fact]
    public void Members_without_a_public_setter_are_read_as_they_were_written()
    {
        Basket sent = new() { Lines = { "tea", "milk" } };
        sent.Pay(9.5m);

        foreach (JsonRecordSerializer serializer in Serializers)
        {
            Basket read = Read<Basket>(serializer, Write(serializer, sent));

            (read.Id, read.Total, string.Join(' ', read.Lines), read.Count).ShouldBe((sent.Id, 9.5m, "tea milk", 2));
            Should.Throw<JsonException>(() => Read<Basket>(serializer, "{}")).Message.ShouldContain("'total'");
        }
        Write(new(new JsonSerializerOptions { IgnoreReadOnlyProperties = true }), sent).ShouldBe("""{"Lines":["tea","milk"]}""");
    }

    [Fact]
    public void Members_that_their_class_computes_or_never_reads_are_not_required()
    {
        Read<Pair>(JsonRecordSerializer.Default, """{"a":2,"b":3}""").Sum.ShouldBe(5);
        Read<Pair>(JsonRecordSerializer.Default, """{"a":2,"b":3,"isTrusted":true}""").IsTrusted.ShouldBeFalse();
    }

    [Fact]
    public void A_nullable_member_stays_required_if_it_says_so()
    {
        Should.Throw<JsonException>(() => Read<Signed>(JsonRecordSerializer.Default, "{}"));
        Read<Signed>(JsonRecordSerializer.Default, """{"by":null}""").ShouldBe(new Signed(null, Cached: 0));
    }

    [Fact]
    public void Enums_are_written_by_name_and_read_in_both_forms()
    {
        Payment payment = new(Method.Invoice, Method.Card, Level.High);

        Write(JsonRecordSerializer.Default, payment).ShouldBe("""{"by":"Invoice","or":"Card","level":1}""");
        Read<Payment>(JsonRecordSerializer.Default, """{"by":"invoice","or":0,"level":1}""").ShouldBe(payment);
        Should.Throw<JsonException>(() => Read<Payment>(JsonRecordSerializer.Default, """{"by":"Cash","level":1}"""));
    }

    [Fact]
    public void A_key_with_an_enum_keeps_its_bytes_and_so_its_partition()
    {
        ArrayBufferWriter<byte> output = new();

        JsonRecordSerializer.Default.WriteKey(new Payment(Method.Invoice, null, Level.Low), output);

        Encoding.UTF8.GetString(output.WrittenSpan).ShouldBe("""{"by":1,"or":null,"level":0}""");
    }

    private static T Read<T>(JsonRecordSerializer serializer, string json) => serializer.ReaderOf<T>()(Encoding.UTF8.GetBytes(json));

    private static string Write<T>(JsonRecordSerializer serializer, T value)
    {
        ArrayBufferWriter<byte> output = new();
        serializer.Serialize(value, output);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private sealed record Paid(int Id, Line[] Lines, string? Note, int Tries = 1)
    {
        public string Country { get; set; } = "DE";
    }

    private sealed class Line
    {
        public int Count { get; set; }

        public string Currency { get; set; } = "EUR";

        public DateOnly Until { get; set; } = DateOnly.MaxValue;

        public ImmutableArray<string> Tags { get; set; } = [];

        public string? Note { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Discount { get; set; }

        public int Twice => 2 * Count;
    }

    private sealed class Basket
    {
        public Guid Id { get; } = Guid.NewGuid();

        public List<string> Lines { get; } = [];

        public decimal Total { get; private set; }

        public int Count => Lines.Count;

        public void Pay(decimal sum) => Total += sum;
    }

    private sealed record Pair(int A, int B)
    {
        public int Sum { get; } = A + B;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
        public bool IsTrusted { get; set; }
    }

    private sealed record Signed([property: JsonRequired] string? By, [property: JsonIgnore] int Cached);

    private sealed record Payment(Method By, Method? Or, Level Level);

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(Paid))]
    [JsonSerializable(typeof(Basket))]
    private sealed partial class OfPaid : JsonSerializerContext;
}
