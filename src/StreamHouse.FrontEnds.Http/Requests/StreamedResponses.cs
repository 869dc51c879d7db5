namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>Sets the headers of a response that is sent in parts.</summary>
internal static class StreamedResponses
{
    public static void BeginStream(this HttpResponse response, string contentType)
    {
        response.ContentType = contentType;
        response.Headers.CacheControl = "no-store";
        response.Headers.XContentTypeOptions = "nosniff";

        // Otherwise nginx holds the parts back until its buffer is full.
        response.Headers["X-Accel-Buffering"] = "no";
    }
}
