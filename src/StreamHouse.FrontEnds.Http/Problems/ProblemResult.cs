namespace StreamHouse.FrontEnds.Http.Problems;

/// <summary>Responds with a problem document.</summary>
internal sealed class ProblemResult(Problem problem) : IResult
{
    public Task ExecuteAsync(HttpContext httpContext) => problem.WriteAsync(httpContext);
}
