// Measures StreamHouse.Raft.Hosting beside etcd and DotNext, and prints a table. "./bench.sh --only raft ROUNDS" builds and runs it.
using System.Globalization;
using StreamHouse.Raft.Benchmarks;
using StreamHouse.Raft.Benchmarks.Nodes;
using static StreamHouse.Raft.Benchmarks.Measurements;

if (args is ["node", string library, string setting, string index, string portList, string folder])
{
    int[] ports = [.. portList.Split(',').Select(Number)];
    INode node = library == "dotnext"
        ? await DotNextNode.StartAsync(setting == "fast", Number(index), ports, folder)
        : await StreamHouseNode.StartAsync(Number(setting), Number(index), ports, folder);
    new Thread(node.Serve).Start();
    return 0;
}
if (args is not ([_] or [_, "proposals" or "elections" or "idle"]) || !int.TryParse(args[0], out int rounds) || rounds < 1)
{
    Console.Error.WriteLine("usage: StreamHouse.Raft.Benchmarks ROUNDS [proposals | elections | idle]");
    return 2;
}

Figures figures = new();
Measurements measure = new(figures);
if (Includes("proposals"))
{
    await measure.ProposalsAsync(rounds);
}
foreach (string system in Includes("elections") ? Systems : [])
{
    await measure.ElectionsAsync(system, kills: 2 * rounds);
}
if (Includes("idle"))
{
    await measure.OneIdleGroupAsync();
    await measure.ManyIdleGroupsAsync();
}
figures.Print(Systems);
return 0;

bool Includes(string part) => args.Length == 1 || args[1] == part;

static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
