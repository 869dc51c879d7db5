using StreamHouse.Schemas.Tests.Avro;
using StreamHouse.Schemas.Tests.Protobuf;

namespace StreamHouse.Schemas.Tests;

/// <summary>Changes that count as compatible, but can lose data.</summary>
public sealed class WarningTests
{
    [Theory]
    [InlineData("null", true)]
    [InlineData("'x'", false)]
    public void New_Avro_field_with_a_default_of_another_type(string value, bool warns)
    {
        var earlier = AvroRig.Parse("{'type':'record','name':'R','fields':[]}");
        var later = AvroRig.Parse($"{{'type':'record','name':'R','fields':[{{'name':'n','type':'string','default':{value}}}]}}");

        later.FindFaults(earlier).ShouldBeEmpty();
        later.FindWarnings(earlier).Select(warning => warning.Rule).ShouldBe(warns ? ["INVALID_DEFAULT"] : []);
    }

    [Theory]
    [InlineData("uint64", "int32", true)]
    [InlineData("int32", "uint32", true)]
    [InlineData("bytes", "string", true)]
    [InlineData("int32", "int64", false)]
    [InlineData("string", "string", false)]
    public void Protobuf_type_that_cannot_hold_the_old_values(string before, string after, bool warns)
    {
        var earlier = Protos.Parse($"{Protos.Proto3} message M {{ {before} n = 1; }}");
        var later = Protos.Parse($"{Protos.Proto3} message M {{ {after} n = 1; }}");

        later.FindFaults(earlier).ShouldBeEmpty();
        later.FindWarnings(earlier).Select(warning => warning.Rule).ShouldBe(warns ? ["FIELD_TYPE_NARROWED"] : []);
    }
}
