namespace StreamHouse.Tests.Clusters;

/// <summary>Files in a node's folder that no scan has reached yet.</summary>
[Full]
public sealed class UnknownFileTests
{
    [Fact]
    public async Task A_file_is_read_from_any_node_unless_another_PUT_has_its_key()
    {
        await using BareNodes nodes = new();
        nodes.Site.Shared.AddRange("Objects:Copies=1", "Cluster:ScanInterval=5m");
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name)));
        await Eventually.TrueAsync(() => nodes.Site.Seeds.All(name => nodes[name].Inside.Book.News.Nodes.Count(n => n.IsLive) == 3));
        await nodes["a"].Objects.PutAsync(KeyOf("taken"), [new byte[] { 1 }], default);
        string other = nodes.Site.Seeds.First(name => !File.Exists(nodes.Site.PathOf(name, "objects", KeyOf("taken"))));

        Plant(other, "taken", 2);
        Plant("b", "near", 3);
        Plant("c", "far", 4);

        (await ReadAsync(other, "taken"), await ReadAsync("b", "near"), await ReadAsync("b", "far")).ShouldBe((1, 3, 4));

        string KeyOf(string name) => $"{nodes["a"].Inside.Book.Cluster.Id:D}/files/{name}";

        void Plant(string node, string name, byte content)
        {
            string file = nodes.Site.PathOf(node, "objects", KeyOf(name));
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllBytes(file, [content]);
        }

        async Task<int> ReadAsync(string node, string name)
        {
            byte[] content = new byte[1];
            await nodes[node].Objects.ReadAsync(KeyOf(name), 0, content, default);
            return content[0];
        }
    }
}
