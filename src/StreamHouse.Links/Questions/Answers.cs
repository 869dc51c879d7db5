using StreamHouse.Links.Connections;

namespace StreamHouse.Links.Questions;

/// <summary>Puts the parts of a response into the order of the request. Each part must come exactly once.</summary>
internal sealed class Answers<TKey, TAnswer>
    where TKey : notnull
{
    private readonly FrameChannel _channel;
    private readonly Dictionary<TKey, int> _awaited;
    private readonly TAnswer[] _answers;

    /// <param name="channel">A wrong response closes it.</param>
    /// <param name="asked">No key may occur twice.</param>
    public Answers(FrameChannel channel, IEnumerable<TKey> asked)
    {
        _channel = channel;
        _awaited = asked.Index().ToDictionary(static a => a.Item, static a => a.Index);
        _answers = new TAnswer[_awaited.Count];
    }

    public void Add(TKey key, TAnswer answer) => _answers[_awaited.Remove(key, out int index)
        ? index : throw _channel.Nonsense("It names a topic or partition twice, or one that the link did not ask for.")] = answer;

    public TAnswer[] Finish() => _awaited.Count == 0 ? _answers : throw _channel.Nonsense("It leaves out a topic or partition.");
}
