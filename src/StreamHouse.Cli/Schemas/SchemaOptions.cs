using System.CommandLine;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Schemas;

/// <summary>Arguments and options that several <c>schema</c> commands have.</summary>
internal static class SchemaOptions
{
    public static readonly string[] Levels =
        ["none", "backward", "backward_transitive", "forward", "forward_transitive", "full", "full_transitive"];

    public static Argument<string> Subject(string description = "The subject, such as orders-value", bool isOptional = false) => new("SUBJECT")
    {
        Description = description,
        Arity = isOptional ? ArgumentArity.ZeroOrOne : ArgumentArity.ExactlyOne,
        Validators =
        {
            result =>
            {
                // An empty name would select the whole registry, and an unset shell variable gives one.
                if (result.Tokens is [{ Value: "" }])
                {
                    result.AddError("SUBJECT must not be empty.");
                }
            },
        },
    };

    /// <summary>Creates an option whose value is 1 or more.</summary>
    public static Option<int?> Number(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "N",
        CustomParser = result =>
        {
            int number = NumberText.Parse<int>(result);
            if (number < 1 && !result.Errors.Any())
            {
                result.AddError($"{name} must be 1 or more.");
            }
            return number;
        },
    };

    /// <summary>Creates an option that takes one of some words in any case, and returns it in capitals.</summary>
    public static Option<string?> Word(string name, string description, string[] words) => new(name)
    {
        Description = description,
        HelpName = string.Join('|', words),
        CustomParser = result =>
        {
            string word = result.Tokens[0].Value.Replace('-', '_');
            if (!words.Contains(word, StringComparer.OrdinalIgnoreCase))
            {
                result.AddError($"{name} must be one of {string.Join(", ", words)}, not '{result.Tokens[0].Value}'.");
            }
            return word.ToUpperInvariant();
        },
    };
}
