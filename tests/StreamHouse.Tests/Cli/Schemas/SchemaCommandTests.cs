using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Tests.Cli.Schemas;

public sealed class SchemaCommandTests : SchemaCommandRig
{
    [Fact]
    public async Task Files_of_any_encoding_give_one_version_that_can_be_shown()
    {
        const string Text = "syntax = \"proto3\";\n// Größe\nmessage Order {\n  int32 id = 1;\n}\n";
        Save("plain.proto", Text);
        Save("WINDOWS.PROTO", Text.Replace("\n", "\r\n", StringComparison.Ordinal), Encoding.Unicode);

        (await RunAsync("schema register orders-value @plain.proto")).Output.ShouldBe("Registered version 1 of orders-value, with id 1.\n");
        ((bool)(await RunAsync("schema register orders-value @WINDOWS.PROTO -o json")).Json["created"]!).ShouldBeFalse();
        (await RunAsync("schema register orders-value - --type protobuf", "\uFEFF" + Text)).Output.ShouldContain("already");

        (await RunAsync("schema get orders-value")).Output.ShouldContain("int32 id = 1;\n");
        ((string?)(await RunAsync("schema get --id 1 -o json")).Json["type"]).ShouldBe("protobuf");
        (await RunAsync("schema list")).Lines[1].ShouldMatch("^orders-value +protobuf +1 +1 +1 +BACKWARD +READWRITE +active$");
        (await RunAsync("schema list --contains none -o json")).Json.AsArray().ShouldBeEmpty();
    }

    [Fact]
    public async Task Completion_offers_subjects_that_a_shell_takes_as_one_word()
    {
        foreach (string subject in (string[])["orders-value", "orders; x", "old-orders"])
        {
            await RegisterAsync(subject, Avro("Order", Id));
        }

        (await RunAsync("complete -- schema get orders")).Lines.Select(line => line.Split('\t')[0]).ShouldBe(["orders-value"]);
    }

    [Fact]
    public async Task Mistakes_have_their_exit_codes()
    {
        Save("order.txt", "\"int\"");
        Save("order.json", Avro("Order", Id).Text);
        Save("broken.avsc", "{");

        (await RunAsync("schema register s @order.txt", exits: ExitCode.Usage)).Error.ShouldContain("--type");
        (await RunAsync("schema register s @order.json", exits: ExitCode.Usage)).Error.ShouldContain("looks like Avro");
        await RunAsync("schema register s @missing.avsc", exits: ExitCode.NotFound);
        await RunAsync("schema register s @broken.avsc", exits: ExitCode.Failure);
        await RunAsync("schema get s", exits: ExitCode.NotFound);
        await RunAsync("schema get", exits: ExitCode.Usage);
        await RunAsync("schema delete s --version 0", exits: ExitCode.Usage);
        await RunAsync("schema config  --mode readonly", exits: ExitCode.Usage);
        (await Registry.GetSubjectsAsync(new())).Subjects.ShouldBeEmpty();
    }

    [Fact]
    public async Task References_are_stored_and_foreign_text_is_escaped()
    {
        await RegisterAsync("money", Avro("Money", Id));
        Save("order.avsc", Avro("Order", "{\"name\":\"price\",\"type\":\"Money\",\"doc\":\"a\u202Eb\"}").Text);

        await RunAsync("schema register orders-value @order.avsc --reference Money=money");

        CommandRun run = await RunAsync("schema get orders-value");
        run.Error.ShouldContain("It refers to Money=money:1.");
        run.Output.ShouldContain("202E", Case.Insensitive);
    }

    [Fact]
    public async Task A_check_explains_a_fault_and_a_diff_shows_it()
    {
        await RegisterAsync("orders-value", Avro("Order", Id));
        Save("bad.avsc", Avro("Order", Id, """{"name":"total","type":"int"}""").Text);
        Save("date.avsc", Avro("Order", """{"name":"id","type":{"type":"int","logicalType":"date"}}""").Text);

        JsonNode fault = (await RunAsync("schema check orders-value @bad.avsc -o json", exits: ExitCode.Failure)).Json["faults"]![0]!;
        string[] lines = (await RunAsync("schema check orders-value @bad.avsc", exits: ExitCode.Failure)).Lines;

        lines[1].ShouldBe("Backward: the new schema cannot read the records of version 1.");
        lines[2].ShouldStartWith($"  {fault["path"]}  {fault["rule"]}  ");
        lines[2].ShouldContain("total");
        (await RunAsync("schema check orders-value @date.avsc")).Lines[1].ShouldStartWith("Warning");
        await RunAsync("schema check orders-value @bad.avsc --level forward");
        await RunAsync("schema register orders-value @bad.avsc", exits: ExitCode.Failure);
        (await RunAsync("schema config orders-value --level none")).Lines.ShouldBe(["level  NONE", "mode   READWRITE (from the registry)"]);
        await RunAsync("schema register orders-value @bad.avsc");
        (await RunAsync("schema diff orders-value")).Lines.ShouldContain(line => line.StartsWith('+') && line.Contains("total"));
        ((bool)(await RunAsync("schema config orders-value --level default -o json")).Json["hasOwnLevel"]!).ShouldBeFalse();
    }

    [Fact]
    public async Task A_compatible_schema_fails_against_records_of_an_older_version()
    {
        await RegisterAsync("orders-key", new(SchemaType.Avro, "\"string\""));
        await RegisterAsync("orders-value", Avro("Order", Id));
        await RegisterAsync("orders-value", Avro("Order", Id, Note));
        await RunAsync("produce orders --value-schema orders-value:1 --key-schema orders-key --key \"k\"", """{"id":1}""");
        await RunAsync("produce orders --value-schema orders-value", """{"id":2,"note":"x"}""");
        Save("strict.avsc", Avro("Order", Id, """{"name":"note","type":"string"}""").Text);
        Save("key.avsc", "\"string\"");

        await RunAsync("schema check orders-value @strict.avsc");
        CommandRun run = await RunAsync("schema check orders-value @strict.avsc --against orders", exits: ExitCode.Failure);

        run.Lines[1].ShouldBe("It cannot read 1 of the 2 values of orders.");
        run.Output.ShouldMatch(@"orders-value:1 +2 +1 +1 ");
        run.Output.ShouldMatch(@"orders-value:2 +3 +1 +0 ");
        run.Output.ShouldMatch(@"0@0 +2 +\$\.note");
        JsonNode keys = (await RunAsync("schema check orders-key @key.avsc --against orders -o json")).Json["against"]!;
        ((bool)keys["keys"]!, (int)keys["records"]!).ShouldBe((true, 1));
    }

    [Fact]
    public async Task A_deletion_asks_first_and_is_soft_before_it_is_permanent()
    {
        await RegisterAsync("orders-value", Avro("Order", Id));
        await RegisterAsync("orders-value", Avro("Order", Id, Note));

        await RunAsync("schema delete orders-value", "n\n", ExitCode.Failure, isInteractive: true);
        await RunAsync("schema delete orders-value --permanent", exits: ExitCode.Failure);
        await RunAsync("schema delete orders-value --version 1", "y\n", isInteractive: true);

        (await RunAsync("schema list orders-value --deleted -o json")).Json.AsArray().Select(v => (bool)v!["deleted"]!).ShouldBe([true, false]);
        (await RunAsync("schema delete orders-value")).Output.ShouldBe("Soft-deleted 1 version of orders-value.\n");
        (await RunAsync("schema delete orders-value --permanent")).Output.ShouldBe("Removed 2 versions of orders-value.\n");
    }
}
