using System.Globalization;

namespace StreamHouse.Raft.Benchmarks.Nodes;

/// <summary>A node of a Raft library.</summary>
internal interface INode
{
    /// <summary>Whether the node knows the leader of each of its groups.</summary>
    bool KnowsLeaders { get; }

    /// <summary>Returns the term of the first group.</summary>
    Task<long> TermAsync();

    /// <summary>Commits one proposal. Returns false if this node does not lead the writer's group.</summary>
    ValueTask<bool> WriteAsync(int writer);

    /// <summary>Answers each line of the standard input with a number. It blocks, so it must not run on the thread pool.</summary>
    void Serve()
    {
        while (Console.ReadLine()?.Split(' ') is { } command)
        {
            Console.WriteLine(AnswerAsync(command).GetAwaiter().GetResult());
        }
    }

    private async Task<long> AnswerAsync(string[] command)
    {
        while (command is ["wait"] && !KnowsLeaders)
        {
            await Task.Delay(10);
        }
        return command switch
        {
            ["load", string milliseconds] => await Load.RunAsync(WriteAsync, int.Parse(milliseconds, CultureInfo.InvariantCulture)),
            ["write"] => await WriteAsync(0) ? 1 : 0,
            ["term"] => await TermAsync(),
            _ => 0,
        };
    }
}
