mod tag_fix;
mod trial;
