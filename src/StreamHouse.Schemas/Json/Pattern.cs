using System.Buffers;
using System.Text;

namespace StreamHouse.Schemas.Json;

/// <summary>
/// A regular expression that follows all its alternatives at once, and pays for each step from a budget. .NET's engines can only be limited by the
/// clock, and the one without backtracking has no lookarounds and takes milliseconds to build.
/// </summary>
internal sealed class Pattern
{
    private readonly List<Instruction> _program = [];
    private readonly bool _isBackward;

    /// <param name="text">The expression.</param>
    /// <param name="size">Pays for the instructions. A counted repetition is written out.</param>
    /// <exception cref="FormatException">The pattern is invalid.</exception>
    public Pattern(string text, WorkBudget size)
        : this(text, Parse(text, size), isBackward: false, size)
    {
    }

    private Pattern(string text, PatternTerm term, bool isBackward, WorkBudget size)
    {
        (Text, _isBackward) = (text, isBackward);
        Emit(term, size);
        _program.Add(new(Code.Match));
    }

    private enum Code
    {
        Character,
        Anchor,
        Look,
        Fork,
        Jump,
        Match,
    }

    public string Text { get; }

    /// <summary>Whether the pattern matches anywhere in the text.</summary>
    public bool IsMatch(ReadOnlySpan<char> text, WorkBudget budget) =>
        Run(text, 0, isAnchored: _program[0] is { Code: Code.Anchor, Argument: '^' }, budget);

    private static PatternTerm Parse(string text, WorkBudget size)
    {
        size.Spend(text.Length);
        return new PatternParser(text).Parse();
    }

    private static bool Holds(int anchor, ReadOnlySpan<char> text, int at) => anchor switch
    {
        '^' => at == 0,
        '$' => at == text.Length,
        _ => anchor == 'b' == ((at > 0 && CharacterSet.Word.Contains(text[at - 1])) != (at < text.Length && CharacterSet.Word.Contains(text[at]))),
    };

    private void Emit(PatternTerm term, WorkBudget size)
    {
        size.Spend(1);
        switch (term)
        {
            case PatternTerm.Characters characters:
                _program.Add(new(Code.Character, Operand: characters.Set));
                break;
            case PatternTerm.Anchor anchor:
                _program.Add(new(Code.Anchor, anchor.Kind));
                break;
            case PatternTerm.Look look:
                _program.Add(new(Code.Look, look.IsNegative ? 0 : 1, new Pattern("", look.Body, look.IsBehind, size)));
                break;
            case PatternTerm.Choice choice:
                EmitChoice(choice.Sequences, size);
                break;
            case PatternTerm.Repeat repeat:
                EmitRepeat(repeat, size);
                break;
        }
    }

    private void EmitChoice(List<List<PatternTerm>> sequences, WorkBudget size)
    {
        List<int> exits = [];
        size.Spend(sequences.Count - 1);
        foreach (List<PatternTerm> sequence in sequences)
        {
            int fork = sequence == sequences[^1] ? -1 : Add(Code.Fork);
            for (int i = 0; i < sequence.Count; i++)
            {
                Emit(sequence[_isBackward ? sequence.Count - 1 - i : i], size);
            }

            if (fork >= 0)
            {
                exits.Add(Add(Code.Jump));
                PointHere(fork);
            }
        }

        exits.ForEach(PointHere);
    }

    private void EmitRepeat(PatternTerm.Repeat repeat, WorkBudget size)
    {
        List<int> exits = [];
        for (long i = 0; i < (repeat.Max ?? (repeat.Min + 1L)); i++)
        {
            if (i >= repeat.Min)
            {
                exits.Add(Add(Code.Fork));
            }

            Emit(repeat.Body, size);
        }

        if (repeat.Max is null)
        {
            _program.Add(new(Code.Jump, exits[0]));
        }

        exits.ForEach(PointHere);
    }

    private int Add(Code code)
    {
        _program.Add(new(code));
        return _program.Count - 1;
    }

    private void PointHere(int index) => _program[index] = _program[index] with { Argument = _program.Count };

    private bool Run(ReadOnlySpan<char> text, int at, bool isAnchored, WorkBudget budget)
    {
        int size = _program.Count;
        int[] memory = ArrayPool<int>.Shared.Rent(4 * size);
        try
        {
            States now = new(memory.AsSpan(0, 2 * size)), next = new(memory.AsSpan(2 * size, 2 * size));
            now.Add(0);
            while (now.Count > 0)
            {
                int length;
                _ = _isBackward
                    ? Rune.DecodeLastFromUtf16(text[..at], out Rune rune, out length)
                    : Rune.DecodeFromUtf16(text[at..], out rune, out length);
                for (int i = 0; i < now.Count; i++)
                {
                    budget.Spend(1);
                    int state = now[i];
                    (Code code, int argument, object? operand) = _program[state];
                    switch (code)
                    {
                        case Code.Match:
                            return true;
                        case Code.Character when length > 0 && ((CharacterSet)operand!).Contains(rune.Value):
                            next.Add(state + 1);
                            break;
                        case Code.Anchor when Holds(argument, text, at):
                        case Code.Look when ((Pattern)operand!).Run(text, at, isAnchored: true, budget) == (argument == 1):
                            now.Add(state + 1);
                            break;
                        case Code.Fork:
                            now.Add(state + 1);
                            now.Add(argument);
                            break;
                        case Code.Jump:
                            now.Add(argument);
                            break;
                    }
                }

                if (!isAnchored && length > 0)
                {
                    next.Add(0);
                }

                at += _isBackward ? -length : length;
                States done = now;
                now = next;
                next = done;
                next.Count = 0;
            }

            return false;
        }
        finally
        {
            ArrayPool<int>.Shared.Return(memory);
        }
    }

    private readonly record struct Instruction(Code Code, int Argument = 0, object? Operand = null);

    /// <summary>A sparse set, whose memory needs no clearing.</summary>
    private ref struct States(Span<int> memory)
    {
        private readonly Span<int> _members = memory[..(memory.Length / 2)];
        private readonly Span<int> _places = memory[(memory.Length / 2)..];

        public int Count { get; set; }

        public readonly int this[int index] => _members[index];

        public void Add(int state)
        {
            if ((uint)_places[state] >= Count || _members[_places[state]] != state)
            {
                _places[state] = Count;
                _members[Count++] = state;
            }
        }
    }
}
