namespace StreamHouse.Tests.Regions;

public sealed class CopiedMetadataTests : MirrorRig
{
    [Fact]
    public async Task Metadata_that_ends_with_a_zero_byte_follows_with_its_offset()
    {
        Source.CommitMetadata = "file-17\0";
        Source.Commits[("g", "t")] = 5;

        await CreateAsync();
        await UntilOffsetAsync("g", 5);

        (await Rig.Store.FetchOffsetsAsync("g", Ct)).Single().Metadata.ShouldBe("file-17\0");
        (await PromoteAsync()).Warnings.ShouldNotContain(warning => warning.Contains("metadata"));
    }
}
